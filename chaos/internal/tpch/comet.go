package tpch

import (
	"fmt"
	"regexp"
	"strings"
)

const (
	// CometPage is the manual's page with the Comet recipe, relative to the root of the source
	// tree.
	CometPage = "docs/user-guide/comet.md"
	// CometSpark is the Spark version of the recipe.
	CometSpark = "4.1.4"

	cometJar    = "comet-spark-spark4.1_2.13-1.2.0.jar"
	cometJarDir = "/mnt/shared/firesteel/jars/comet/" // on the page
)

var propertiesBlock = regexp.MustCompile("(?s)```properties\n(.*?)```")

// CometRecipe returns the properties file in the text of CometPage, with the path of the installed
// jar.
func CometRecipe(page string) (string, error) {
	block := propertiesBlock.FindStringSubmatch(page)
	if block == nil || !strings.Contains(block[1], cometJarDir+cometJar) {
		return "", fmt.Errorf("recipe not found: %s has no properties block with %s", CometPage, cometJarDir+cometJar)
	}
	jar, err := tool("jars/" + cometJar)
	return strings.ReplaceAll(block[1], cometJarDir+cometJar, jar), err
}
