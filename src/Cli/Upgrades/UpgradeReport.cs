using System.Text.Json.Serialization;

namespace Cavra.Actors.Cli.Upgrades;

/// <summary>The result of <c>cavra upgrade check</c>.</summary>
internal sealed record UpgradeReport(List<UpgradeReportRow> Findings);

/// <summary>A finding, with the kind and ID of what it is about.</summary>
internal sealed record UpgradeReportRow(string Kind, string Subject, string Code, string Detail);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(UpgradeReport))]
internal sealed partial class UpgradeJsonContext : JsonSerializerContext;
