package tpch

import (
	"fmt"
	"regexp"
)

const (
	// CometPage is the manual's page with the Comet recipe, relative to the root of the source
	// tree.
	CometPage = "docs/user-guide/comet.md"
	// CometSpark is the Spark version of the recipe.
	CometSpark = "4.1.4"

	cometJar = "comet-spark-spark4.1_2.13-1.2.0.jar"
)

var propertiesBlock = regexp.MustCompile("(?s)```properties\n(.*?)```")

// CometRecipe returns the properties file in the text of CometPage.
func CometRecipe(page string) (string, error) {
	block := propertiesBlock.FindStringSubmatch(page)
	if block == nil {
		return "", fmt.Errorf("recipe not found: %s has no properties block", CometPage)
	}
	return block[1], nil
}

// CometClassPath returns the properties that load Comet on a Spark home without the library set.
func CometClassPath() (string, error) {
	jar, err := tool("jars/" + cometJar)
	return fmt.Sprintf("spark.driver.extraClassPath %s\nspark.executor.extraClassPath %[1]s\n", jar), err
}
