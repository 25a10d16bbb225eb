using System.Text.Json.Serialization;
using Cavra.Actors.ApiHost.Http;
using Cavra.Actors.Application.Runbooks;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>One saved version of a runbook.</summary>
internal sealed record RunbookVersion
{
    public required string RunbookId { get; init; }

    public required int Version { get; init; }

    public required string Digest { get; init; }

    public required RunbookRetirement? Retired { get; init; }

    public required string ContentType { get; init; }

    public required string Source { get; init; }

    /// <summary>The runbook in its canonical form.</summary>
    [JsonConverter(typeof(RawJsonConverter))]
    public required string Runbook { get; init; }

    public required ImmutableArray<RunbookUseView> Uses { get; init; }

    public required ImmutableArray<string> Warnings { get; init; }

    /// <summary>The scripts in the runbook's folders that the active policy denies, or that need two approvers; absent when there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> ScriptWarnings { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public RunbookOrigin? Origin { get; init; }

    /// <summary>Whether the source that the runbook came from still exists.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? FollowsSource { get; init; }

    public required DateTimeOffset CreatedAt { get; init; }

    public required string CreatedBy { get; init; }
}
