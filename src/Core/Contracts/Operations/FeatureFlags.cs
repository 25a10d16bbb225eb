using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Operations;

/// <summary>Names of the flags.</summary>
public static class FeatureFlagNames
{
    /// <summary>Off: new sessions run on the engine inside the host.</summary>
    public const string WorkerOrchestration = "worker_orchestration.enabled";

    /// <summary>The console's task workspace.</summary>
    public const string TaskWorkspace = "ui.task_workspace.enabled";
}

/// <summary>A flag of the API; scope is <c>global</c> or <c>tenant</c>.</summary>
[GenerateSerializer, Alias("cavra.feature-flag-view"), Immutable]
public sealed record FeatureFlagView(string Name, bool Enabled, string Scope, string? UpdatedBy, DateTimeOffset? UpdatedAt)
{
    /// <summary>What still holds for the one who set it, where that is something else.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Note { get; init; }
}

/// <summary>How setting a flag ended.</summary>
[GenerateSerializer, Alias("cavra.feature-flag-reply"), Immutable]
public sealed record FeatureFlagReply(FeatureFlagView? Flag, Refusal? Refusal = null);
