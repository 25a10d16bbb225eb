using System.Text.Json.Serialization;

namespace Cavra.Actors.Grants;

/// <summary>The commands and hosts of a standing approval. A run on any of these hosts is covered, whatever selects them.</summary>
[GenerateSerializer, Alias("cavra.grant-bounds"), Immutable]
public sealed record GrantBounds
{
    /// <summary>Identifies the runbook without its descriptions and host selectors.</summary>
    [Id(0)] public required string DefinitionDigest { get; init; }

    /// <summary>What can run on each host.</summary>
    [Id(1)] public required ImmutableArray<GrantedCommands> Commands { get; init; }

    /// <summary>Identifies the schedule's timing, or each of the webhook's rules for the runbook.</summary>
    [Id(2)] public ImmutableArray<string> TriggerDigests { get; init; } = [];

    /// <summary>The schedule's quiet periods. Removing one ends the grant.</summary>
    [Id(3)] public ImmutableArray<string> Quiet { get; init; } = [];

    /// <summary>When the schedule starts runs, in words; null for other holders.</summary>
    [Id(4)] public string? Timing { get; init; }

    /// <summary>Whether the runbook rolls out in stages, so that a failure suspends the whole grant.</summary>
    [Id(5)] public bool IsRollout { get; init; }

    /// <summary>The SQL parameters that can have any value. Default: none.</summary>
    [Id(600), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<string> OpenInputs { get; init; }

    /// <summary>Whether the grant stays active after a known failure that leaves nothing to roll back. Default: false.</summary>
    [Id(601), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public bool SurvivesFailures { get; init; }
}

/// <summary>Commands that were approved for some hosts.</summary>
/// <param name="InputsDigest">Identifies the inputs, except those that only select hosts.</param>
/// <param name="Digest">Identifies the commands and their rollbacks.</param>
/// <param name="Hosts">Empty for commands on a worker, database or cluster.</param>
[GenerateSerializer, Alias("cavra.granted-commands"), Immutable]
public sealed record GrantedCommands(string InputsDigest, string Digest, ImmutableArray<string> Hosts);

/// <summary>A host on which a standing approval does not apply until an approver resumes it.</summary>
/// <param name="Host">The host's name.</param>
/// <param name="Reason">A sentence, such as <c>Run 42 failed.</c></param>
/// <param name="At">When it was suspended.</param>
[GenerateSerializer, Alias("cavra.suspended-host"), Immutable]
public sealed record SuspendedHost(string Host, string Reason, DateTimeOffset At);

/// <summary>What a plan's runbook and inputs are compared with in <see cref="GrantBounds"/>.</summary>
[GenerateSerializer, Alias("cavra.run-definition"), Immutable]
public sealed record RunDefinition(string Digest, string InputsDigest, bool IsRollout);
