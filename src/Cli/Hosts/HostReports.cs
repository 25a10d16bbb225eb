using System.Text.Json.Serialization;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Hosts;

/// <summary>The JSON output of <c>cavra host scan</c>.</summary>
internal sealed record HostScanReport(string Name, IReadOnlyList<string> HostKeys, IReadOnlyList<string> HostKeyFingerprints, bool Stored);

/// <summary>The JSON output of <c>cavra host check</c>.</summary>
internal sealed record HostCheckReport(string Host, string? Problem, IReadOnlyList<SudoRuleReport> Rights);

internal sealed record SudoRuleReport(long StepNumber, bool IsRollback, string Account, bool? Allowed, IReadOnlyList<string> Lines);

/// <summary>The JSON output of <c>cavra host add</c> when it also tests the logins.</summary>
internal sealed record HostSetupReport(IReadOnlyList<HostSetupItem> Items);

internal sealed record HostSetupItem(string Name, string Status, string Detail, long? SessionId, ApiValue? Host);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(HostScanReport))]
[JsonSerializable(typeof(HostCheckReport))]
[JsonSerializable(typeof(HostSetupReport))]
internal sealed partial class HostReportJsonContext : JsonSerializerContext;
