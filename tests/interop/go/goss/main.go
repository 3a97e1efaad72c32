// Command goss answers requests by the real Goss: it renders templates, and loads and validates Goss
// files, many in one process. Stdin has a JSON array of requests, stdout gets one of answers.
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/Masterminds/sprig/v3"
	"github.com/antchfx/xmlquery"
	"github.com/antchfx/xpath"
	"github.com/goss-org/goss"
	"github.com/goss-org/goss/util"
)

type request struct {
	// Functions asks for the names of Sprig's functions, one on each line.
	Functions bool
	// XPath is evaluated in the document XML, by the libraries of Goss's matcher xml.
	XPath, XML string
	// Template is rendered, if it is there; otherwise Spec is loaded.
	Template *string
	// Spec is the path of a Goss file.
	Spec string
	// Validate asks for the verdicts on the resources in it.
	Validate bool
	// Vars are variables as YAML.
	Vars string
	// Env are environment variables, which stay for the following requests.
	Env map[string]string
}

type answer struct {
	// Text is the rendered template.
	Text string `json:"text,omitempty"`
	// Report is what Goss writes in its format json.
	Report json.RawMessage `json:"report,omitempty"`
	Error  string          `json:"error,omitempty"`
}

func main() {
	var requests []request
	if err := json.NewDecoder(os.Stdin).Decode(&requests); err != nil {
		panic(err)
	}
	answers := make([]answer, len(requests))
	for i, asked := range requests {
		var err error
		for name, value := range asked.Env {
			os.Setenv(name, value)
		}
		if asked.Functions {
			answers[i].Text = strings.Join(slices.Sorted(maps.Keys(sprig.TxtFuncMap())), "\n")
		} else if asked.XPath != "" {
			answers[i].Text, err = query(asked)
		} else if asked.Template != nil {
			answers[i].Text, err = render(asked)
		} else {
			answers[i].Report, err = load(asked)
		}
		if err != nil {
			answers[i].Error = err.Error()
		}
	}
	if err := json.NewEncoder(os.Stdout).Encode(answers); err != nil {
		panic(err)
	}
}

func query(asked request) (text string, err error) {
	document, err := xmlquery.Parse(strings.NewReader(asked.XML))
	if err != nil {
		return "", err
	}
	expression, err := xpath.Compile(asked.XPath)
	if err != nil {
		return "", err
	}
	switch value := expression.Evaluate(xmlquery.CreateXPathNavigator(document)).(type) {
	case *xpath.NodeIterator:
		for _, node := range xmlquery.QuerySelectorAll(document, expression) {
			text += node.OutputXMLWithOptions(xmlquery.WithOutputSelf(), xmlquery.WithEmptyTagSupport())
		}
		return text, nil
	case float64:
		return fmt.Sprintf("%G", value), nil
	default:
		return fmt.Sprint(value), nil
	}
}

func render(asked request) (string, error) {
	filter, err := goss.NewTemplateFilter("", asked.Vars)
	if err != nil {
		return "", err
	}
	text, err := filter([]byte(*asked.Template))
	return string(text), err
}

func load(asked request) ([]byte, error) {
	var report bytes.Buffer
	config, err := util.NewConfig(
		util.WithSpecFile(asked.Spec),
		util.WithVarsString(asked.Vars),
		util.WithOutputFormat("json"),
		util.WithResultWriter(&report),
		util.WithNoColor(),
	)
	if err != nil {
		return nil, err
	}
	if asked.Validate {
		_, err = goss.Validate(config)
	} else {
		_, err = goss.RenderJSON(config)
	}
	return report.Bytes(), err
}
