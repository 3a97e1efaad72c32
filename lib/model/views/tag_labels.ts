/**
 * The tags of a member as labels of Prometheus and Alertmanager.
 * @module
 */

/**
 * A label `tag_NAME` for each tag. If several tags map to the same label, a tag whose name needed no change
 * wins. Otherwise the first tag by name wins.
 */
export function tagLabels(tags: ReadonlyMap<string, string>): Record<string, string> {
  const labels: Record<string, string> = {};
  for (const key of [...tags.keys()].sort()) {
    const valid = key.replace(/\W/gu, "_");
    if (valid === key || !(`tag_${valid}` in labels)) labels[`tag_${valid}`] = tags.get(key)!;
  }
  return labels;
}
