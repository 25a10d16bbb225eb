using System.Text.Json.Serialization;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Operations;

public static class FeatureFlagNames
{
    /// <summary>When disabled, new sessions run on the server's in-process engine.</summary>
    public const string WorkerOrchestration = "worker_orchestration.enabled";

    /// <summary>Enables the task workspace in the console.</summary>
    public const string TaskWorkspace = "ui.task_workspace.enabled";
}

/// <summary>A feature flag as returned by the API. The scope is <c>global</c> or <c>tenant</c>.</summary>
[GenerateSerializer, Alias("cavra.feature-flag-view"), Immutable]
public sealed record FeatureFlagView(string Name, bool Enabled, string Scope, string? UpdatedBy, DateTimeOffset? UpdatedAt)
{
    /// <summary>Explains which value still applies to the caller, if it differs from the value that was set.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Note { get; init; }
}

/// <summary>The result of setting a feature flag.</summary>
[GenerateSerializer, Alias("cavra.feature-flag-reply"), Immutable]
public sealed record FeatureFlagReply(FeatureFlagView? Flag, Refusal? Refusal = null);
