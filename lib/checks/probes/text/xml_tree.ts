/**
 * An XML document as the library `xpath` reads it: the part of the DOM that it needs. As in Goss,
 * names match by their prefix, whatever namespace that stands for.
 * @module
 */
import { HostError } from "../../../base/errors.ts";
import { XML_MAX_NODES } from "../../../base/limits.ts";
import { parseXml, type XmlDocument, type XmlElement, XmlError } from "../../../base/npm/xpath.ts";

/** The values of `nodeType` in the DOM. */
const ELEMENT = 1;
const ATTRIBUTE = 2;
const TEXT = 3;
const CDATA = 4;
const COMMENT = 8;
const DOCUMENT = 9;

/** What the nodes of one document share. */
interface Tree {
  size: number;
  /** Called for each step of a search. It may raise an error to end the search. */
  readonly onStep: () => void;
}

/** A node of a document. */
export class XmlNode {
  /** With its prefix; empty for a text. */
  readonly nodeName: string;
  /** Without its prefix. */
  readonly localName: string;
  /** The part of the name before a colon. */
  readonly prefix: string | null;
  /** The prefix again, since `xpath` compares namespaces. */
  readonly namespaceURI: string | null;
  /** The text of an attribute, a text or a comment. */
  readonly nodeValue: string | null;
  /** Of an attribute: its element. */
  readonly parentNode: XmlNode | null;
  /** The root of the tree. */
  readonly ownerDocument: XmlNode;
  /** Without the attributes. */
  readonly childNodes: XmlNode[] = [];
  readonly #attributes: XmlNode[] = [];
  readonly #type: number;
  readonly #tree: Tree;
  /** Its place in document order, and among its siblings. */
  readonly #order: number;
  readonly #index: number;

  /** Appends the node to `parent`. For a document, `parent` is the `Tree`. Raises `HostError`. */
  constructor(parent: XmlNode | Tree, type: number, name = "", value: string | null = null) {
    const isInner = parent instanceof XmlNode;
    this.#tree = isInner ? parent.#tree : parent;
    this.#order = this.#tree.size++;
    if (this.#order > XML_MAX_NODES) throw new HostError(`the XML has over ${XML_MAX_NODES} nodes`);
    this.#type = type;
    this.nodeName = name;
    this.localName = name.slice(name.indexOf(":") + 1);
    this.namespaceURI = name.includes(":") ? name.split(":", 1)[0]! : null;
    this.prefix = this.namespaceURI;
    this.nodeValue = value;
    this.parentNode = isInner ? parent : null;
    this.ownerDocument = isInner ? parent.ownerDocument : this;
    const siblings = !isInner ? [] : type === ATTRIBUTE ? parent.#attributes : parent.childNodes;
    this.#index = siblings.push(this) - 1;
  }

  /** The kind of the node. Each step of a search reads it. */
  get nodeType(): number {
    this.#tree.onStep();
    return this.#type;
  }

  /** The element of an attribute. */
  get ownerElement(): XmlNode | null {
    return this.#type === ATTRIBUTE ? this.parentNode : null;
  }

  /** The attributes of an element. */
  get attributes(): { readonly length: number; item(index: number): XmlNode | undefined } {
    return { length: this.#attributes.length, item: (index) => this.#attributes[index] };
  }

  /** The first of `childNodes`. */
  get firstChild(): XmlNode | null {
    return this.childNodes[0] ?? null;
  }

  /** The next node with the same parent. */
  get nextSibling(): XmlNode | null {
    return this.#sibling(this.#index + 1);
  }

  /** The previous node with the same parent. */
  get previousSibling(): XmlNode | null {
    return this.#sibling(this.#index - 1);
  }

  #sibling(index: number): XmlNode | null {
    return this.#type === ATTRIBUTE ? null : this.parentNode?.childNodes[index] ?? null;
  }

  /** 2 if the other node precedes this one, 4 if it follows. */
  compareDocumentPosition(other: XmlNode): number {
    return other.#order < this.#order ? 2 : 4;
  }

  /** The namespace that the prefix of this node stands for. */
  namespace(): string {
    if (this.#type !== ELEMENT && this.prefix === null) return "";
    return this.#declared(this.prefix === null ? "xmlns" : `xmlns:${this.prefix}`);
  }

  #declared(name: string): string {
    const own = this.#attributes.find(({ nodeName }) => nodeName === name)?.nodeValue;
    return own ?? (this.parentNode === null ? "" : this.parentNode.#declared(name));
  }

  /** The string value of XPath: the text in this node, without that of comments below it. */
  text(): string {
    return this.nodeValue ??
      this.childNodes.map((child) => child.nodeType === COMMENT ? "" : child.text()).join("");
  }

  /** The node as Goss writes it, which writes an attribute as an element. */
  toXml(): string {
    const { nodeName: name } = this;
    const text = this.nodeValue ?? "";
    const inner = () => this.childNodes.map((child) => child.toXml()).join("");
    switch (this.nodeType) {
      case TEXT:
        return escaped(text);
      case CDATA:
        return `<![CDATA[${text}]]>`;
      case COMMENT:
        return `<!--${text}-->`;
      case ATTRIBUTE:
        return `<${this.localName}>${escaped(text)}</${this.localName}>`;
      case DOCUMENT:
        return inner();
    }
    const attributes = this.#attributes
      .map(({ nodeName, nodeValue }) => ` ${nodeName}="${escaped(nodeValue ?? "")}"`).join("");
    return `<${name}${attributes}${this.childNodes.length > 0 ? `>${inner()}</${name}>` : "/>"}`;
  }
}

const ESCAPES: Readonly<Record<string, string>> = {
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
  '"': "&#34;",
  "'": "&#39;",
};

function escaped(text: string): string {
  return text.replaceAll(/[&<>"']/g, (character) => ESCAPES[character]!);
}

/**
 * Parses a document; entities of a DTD are not expanded, and nothing is fetched. Raises `HostError`,
 * which quotes nothing of the text.
 */
export function parseXmlTree(text: string, onStep: () => void): XmlNode {
  const document = new XmlNode({ size: 0, onStep }, DOCUMENT);
  try {
    addChildren(
      document,
      parseXml(text.trimStart(), { preserveCdata: true, preserveComments: true }),
    );
    return document;
  } catch (error) {
    if (error instanceof RangeError) throw new HostError("the XML is nested too deep");
    if (!(error instanceof XmlError)) throw error;
    throw new HostError(`the text is not valid XML at line ${error.line}, column ${error.column}`);
  }
}

function addChildren(parent: XmlNode, { children }: XmlDocument | XmlElement): void {
  for (const child of children) {
    if ("attributes" in child) {
      const element = new XmlNode(parent, ELEMENT, child.name);
      for (const [name, value] of Object.entries(child.attributes)) {
        new XmlNode(element, ATTRIBUTE, name, value);
      }
      addChildren(element, child);
    } else if ("text" in child) {
      new XmlNode(parent, child.type === "cdata" ? CDATA : TEXT, "", child.text);
    } else if (child.type === "comment" && "content" in child) {
      new XmlNode(parent, COMMENT, "", child.content);
    }
  }
}
