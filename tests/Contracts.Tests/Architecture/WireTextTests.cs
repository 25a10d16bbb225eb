namespace Cavra.Actors.Contracts.Architecture;

/// <summary>Checks that enums and timestamps are formatted for the wire only in src/Core/Contracts/Wire, so that each has one format.</summary>
public class WireTextTests
{
    private const string Home = "src/Core/Contracts/Wire/";

    /// <summary>
    /// Exempt files: log fields hold values of any type, and the OpenAPI code reads names from documentation instead of from values.
    /// </summary>
    private static readonly string[] WithoutTypes = ["src/Infrastructure/Telemetry/Logging/LogFieldName.cs", "src/Application/Schemas/WireDocumentationReader.cs"];

    private static readonly IReadOnlyList<string> Others = [.. SourceTree.Files("src").Where(f => !f.StartsWith(Home, StringComparison.Ordinal))];

    [Fact]
    public void Enums_AreSpelledByWireNames() =>
        SourceTree.Mentions(Others.Except(WithoutTypes), "CaseLower.ConvertName", ".ToString().ToLower").ShouldBeEmpty("use value.ToWireName()");

    [Fact]
    public void Times_AreFormattedByWireTime() =>
        SourceTree.Mentions(Others, "-dd'T'HH", "-ddTHH", ".ToString(\"O\"", ".ToString(\"o\"").ShouldBeEmpty("use WireTimeFormatter.FormatTimestamp");
}
