namespace Cavra.Actors.Contracts.Architecture;

/// <summary>What is text on the wire has one form, and that form one home: src/Core/Contracts/Wire.</summary>
public class WireTextTests
{
    private const string Home = "src/Core/Contracts/Wire/";

    /// <summary>A log line has values of any type; OpenApi reads names from documentation, not from values.</summary>
    private static readonly string[] WithoutTypes = ["src/Infrastructure/Telemetry/Logging/LogFieldName.cs", "src/Application/Schemas/WireDocumentationReader.cs"];

    private static readonly IReadOnlyList<string> Others = [.. SourceTree.Files("src").Where(f => !f.StartsWith(Home, StringComparison.Ordinal))];

    [Fact]
    public void Enums_AreSpelledByWireNames() =>
        SourceTree.Mentions(Others.Except(WithoutTypes), "CaseLower.ConvertName", ".ToString().ToLower").ShouldBeEmpty("use value.ToWireName()");

    [Fact]
    public void Times_AreFormattedByWireTime() =>
        SourceTree.Mentions(Others, "-dd'T'HH", "-ddTHH", ".ToString(\"O\"", ".ToString(\"o\"").ShouldBeEmpty("use WireTimeFormatter.FormatTimestamp");
}
