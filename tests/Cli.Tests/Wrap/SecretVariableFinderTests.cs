using Cavra.Actors.Cli.Wrap.Terraform;

namespace Cavra.Actors.Cli.Tests.Wrap;

public sealed class SecretVariableFinderTests
{
    private const string Hcl = """
        variable "size" { default = "}" }
        variable "word" {
          type = object({ a = string })
          validation {
            condition = length([1]) > 0
          }
          sensitive = true
        }
        variable "region" {
          # sensitive = true
        }
        """;

    private const string Json = """{"variable": {"size": {"default": "x"}, "word": {"sensitive": true}, "region": {}}}""";

    [Theory]
    [InlineData(Hcl, "size = \"extra-large\"\nword = \"first-value\" # note\nregion = \"eu-central-1\"", "first-value")]
    [InlineData(Hcl, "word = {\r\n  \"long-key-name\" = \"first-value\"\r\n  b = [\"second]value\", \"admin\"]\r\n}\r\nsize = \"extra-large\"", "first-value second]value")]
    [InlineData(Hcl, "word = <<-END\n  first-value\n  second-value\n  END\nsize = \"extra-large\"", "first-value second-value")]
    [InlineData(Hcl, "word = \"first-value\\nsecond\\\"value\"", "first-value second\"value")]
    [InlineData(Hcl, "db_password = \"Zebra7731x\"\nsize = \"extra-large\"", "Zebra7731x")]
    [InlineData(Json, """{"size":"extra-large","word":"first-value","region":"eu-central-1"}""", "first-value")]
    public void AddFile_ListsOnlyTheSecretValues(string module, string variables, string expected)
    {
        var finder = new SecretVariableFinder([module]);

        finder.AddFile(variables);

        finder.Values.ShouldBe(expected.Split(' '));
    }

    [Fact]
    public void AddValue_ListsTextAndTheStringsOfAnObject()
    {
        var finder = new SecretVariableFinder([Hcl]);

        finder.AddValue("word", "first-value");
        finder.AddValue("word", "{ a = \"second-value\" }");
        finder.AddValue("region", "eu-central-1");

        finder.Values.ShouldBe(["first-value", "second-value"]);
    }
}
