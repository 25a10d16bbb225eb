using System.Text.RegularExpressions;

namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Checks that shared code asks a step's connector, so that a new connector needs only its own folder and the registry.</summary>
public sealed class ConnectorBoundaryTests
{
    private const string ConnectorsFolder = "src/Core/Runbooks/StepConnectors";

    private static readonly string[] Connectors =
        [.. Directory.GetDirectories(Path.Combine(SourceTree.Root, ConnectorsFolder)).Select(folder => Path.GetFileName(folder))];

    private static readonly Regex NameComparisonRegex = new(
        $"""(\bConnector\b|"connector"|onnector\??\.Name\b|FindByName\().*"({string.Join('|', Connectors).ToLowerInvariant()})"|"""
            + @"\.Connector switch|switch \(.*\.Connector\)",
        RegexOptions.ExplicitCapture, TimeSpan.FromSeconds(10));

    [Fact]
    public void SharedCode_ConnectorNames_AreNeverCompared() =>
        ListSharedFiles("src/Core", "src/Application", "src/Grains")
            .SelectMany(file => SourceTree.ReadLines(file).Where(IsNameComparison).Select(line => $"{file}: {line.Trim()}"))
            .ShouldBeEmpty("Add a property or method to StepConnector instead.");

    [Fact]
    public void CoreCode_ConnectorClasses_AreNeverNamed()
    {
        var classes = Connectors.Select(name => name + "Connector").ToArray();

        SourceTree.FindOccurrences(ListSharedFiles("src/Core"), classes).ShouldBeEmpty("Add a property or method to StepConnector instead.");
    }

    [Theory]
    [InlineData("""if (step.Connector == "ansible")""", true)]
    [InlineData("""step is { Connector: null or "host" }""", true)]
    [InlineData("""step.GetText("connector") is not "ssh";""", true)]
    [InlineData("""connector.Name != "sql";""", true)]
    [InlineData("return step.Connector switch", true)]
    [InlineData("""if (program == "ssh")""", false)]
    public void IsNameComparison_Line_FindsOnlyConnectorNames(string line, bool expected) => IsNameComparison(line).ShouldBe(expected);

    private static bool IsNameComparison(string line) => NameComparisonRegex.IsMatch(line.Split("//", 2)[0]);

    private static IEnumerable<string> ListSharedFiles(params string[] folders) =>
        folders.SelectMany(folder => SourceTree.ListFiles(folder))
            .Except(Connectors.SelectMany(name => SourceTree.ListFiles($"{ConnectorsFolder}/{name}")))
            .Except([$"{ConnectorsFolder}/StepConnectorRegistry.cs"]);
}
