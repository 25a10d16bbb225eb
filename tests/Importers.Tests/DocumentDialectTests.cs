using Cavra.Actors.Importers.Awx;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Importers.Rundeck;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Tests;

/// <summary>Runbooks, inventories and imported files use the same readers, but each file type has different parsing rules.</summary>
public sealed class DocumentDialectTests
{
    [Theory]
    [InlineData("a: yes", "Text yes", "Boolean yes", "Text yes")]
    [InlineData("a: 12", "Integer 12", "Text 12", "Text 12")]
    [InlineData("a: ! 12", "Text 12", "Text 12", "Text 12")]
    [InlineData("a: ~", "Null ~", "Null ", "Null ")]
    [InlineData("a: NULL", "Null NULL", "Text NULL", "Text NULL")]
    [InlineData("a: 'true'", "Text true", "Text true", "Text true")]
    [InlineData("b: &b {c: 1}\na: {<<: *b}", "map <<", "map <<", "map <<")]
    [InlineData("a: !vault x", "1: YAML tags are not allowed: !vault", "a list", "Text x!vault")]
    [InlineData("a: 1\na: 2", "2: Duplicate field a.", "2: Duplicate key 'a'.", "2: duplicate field a")]
    public void ReadYaml_SameText_AppliesRulesOfEachDialect(string text, string runbook, string inventory, string import) =>
        ReadWithAllDialects(text, isJson: false).ShouldBe([runbook, inventory, import]);

    [Theory]
    [InlineData("{\"a\":1,}", false, true, false)]
    [InlineData("{\"a\":1 /* comment */}", false, true, false)]
    [InlineData("{\"a\":1,\"a\":2}", false, false, true)]
    [InlineData("{\"a\":1} 2", false, false, false)]
    public void ReadJson_NonStandardText_IsAcceptedOnlyByLenientDialects(string text, bool runbook, bool inventory, bool import) =>
        ReadWithAllDialects(text, isJson: true).Select(result => result == "Integer 1").ShouldBe([runbook, inventory, import]);

    [Theory]
    [InlineData(20, 0)]
    [InlineData(21, 1)]
    [InlineData(32, 1)]
    [InlineData(33, 2)]
    [InlineData(50, 2)]
    [InlineData(51, 3)]
    public void ReadYaml_DeepNesting_IsRejectedAtDialectLimit(int depth, int rejections)
    {
        var results = ReadWithAllDialects("a: " + new string('[', depth) + new string(']', depth), isJson: false);
        results.Select(result => result.Contains("nested deeper")).ShouldBe([rejections > 0, rejections > 1, rejections > 2]);
    }

    [Fact]
    public void ReadYaml_AliasesAddDepthOrText_IsRejected()
    {
        var chain = Enumerable.Range(1, 60).Select(n => $"l{n}: &l{n} [*l{n - 1} ]").Prepend("l0: &l0 x");
        var repeated = $"a: &a {new string('x', 100_000)}\nb: [{string.Join(", ", Enumerable.Repeat("*a", 1000))}]";

        ReadWithAllDialects(string.Join('\n', chain), isJson: false).ShouldAllBe(result => result.Contains("nested deeper"));
        ReadWithAllDialects(repeated, isJson: false).ShouldAllBe(result => result.Contains("too large"));
    }

    [Fact]
    public void ReadEmbeddedYaml_GrowsFarBeyondItsText_IsRejected()
    {
        var levels = Enumerable.Range(1, 5).Select(n => $"l{n}: &l{n} [{string.Join(", ", Enumerable.Repeat($"*l{n - 1}", 10))}]").ToList();

        AwxVariableParser.ParseVariables(new RawScalar(1, string.Join('\n', levels.Prepend("l0: &l0 x")))).ShouldBeNull();
        AwxVariableParser.ParseVariables(new RawScalar(1, $"l0: &l0 x\n{levels[0]}")).ShouldNotBeNull();
    }

    [Fact]
    public void ReadXml_DeepNestingInAnyElement_IsRejected()
    {
        var nested = string.Concat(Enumerable.Repeat("<a>", 200_000)) + string.Concat(Enumerable.Repeat("</a>", 200_000));

        Should.Throw<ImportException>(() => RundeckXmlParser.ParseJobs($"<joblist>{nested}</joblist>")).Message.ShouldContain("nested deeper");
    }

    [Fact]
    public void ReadYaml_AliasBomb_IsRejectedAtDialectLimit()
    {
        var levels = Enumerable.Range(1, 8).Select(n => $"l{n}: &l{n} [{string.Join(", ", Enumerable.Repeat($"*l{n - 1}", 10))}]");
        ReadWithAllDialects(string.Join('\n', levels.Prepend("l0: &l0 x")), isJson: false).ShouldMentionEach(
            "6: ... 20000 values", "8: ... 2000000 values", "7: ... 200000 values");
    }

    /// <summary>
    /// Returns a description of the field <c>a</c>, or the parse error, for the runbook, inventory and import dialects, in that order.
    /// </summary>
    private static string[] ReadWithAllDialects(string text, bool isJson)
    {
        var problems = new RunbookProblemCollector();
        var runbook = isJson ? RunbookDialect.ReadJson(text, problems) : RunbookDialect.ReadYaml(text, problems);
        return
        [
            problems.ToSortedList() is [var problem, ..] ? $"{problem.Line}: {problem.Message}" : DescribeFieldOrError(() => runbook),
            DescribeFieldOrError(() => isJson ? InventoryDialect.ReadJson(text) : InventoryDialect.ReadYaml(text)),
            DescribeFieldOrError(() => ImportDialect.Read(text)),
        ];
    }

    private static string DescribeFieldOrError(Func<RawNode?> read)
    {
        try
        {
            return ((RawMap)read()!)["a"] switch
            {
                RawScalar scalar => $"{scalar.Scalar} {scalar.Text}{scalar.Tag}",
                RawMap map => $"map {map.Fields[0].Name}",
                var other => other!.KindDescription,
            };
        }
        catch (HostFileException error)
        {
            return $"{error.Line}: {error.Message}";
        }
        catch (ImportException error)
        {
            return $"{error.Line}: {error.Message}";
        }
    }
}
