using System.Text.Json.Serialization;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Approvals;

/// <summary>What an approver agrees to beside the command: the way back, and what the step can reach. All of it is in the digest.</summary>
[GenerateSerializer, Alias("cavra.approval-step"), Immutable]
public record ApprovalStep
{
    /// <summary>The step's number in the session.</summary>
    [Id(0)] public required int StepNumber { get; init; }

    /// <summary>Its name in the runbook.</summary>
    [Id(1)] public required string Name { get; init; }

    /// <summary>What undoes it; null without a way back.</summary>
    [Id(2)] public RollbackAction? Rollback { get; init; }

    /// <summary>Whether the runbook says that nothing undoes it.</summary>
    [Id(3)] public bool Irreversible { get; init; }

    /// <summary>Ids of the credentials that it gets.</summary>
    [Id(4)] public required ImmutableArray<string> Credentials { get; init; }

    /// <summary>Host paths that it may change.</summary>
    [Id(5)] public required ImmutableArray<string> Writable { get; init; }

    /// <summary>Hosts and ports that it may reach.</summary>
    [Id(6)] public required ImmutableArray<string> Network { get; init; }

    /// <summary>What it says that it acts on.</summary>
    [Id(7)] public required ImmutableArray<string> Targets { get; init; }

    /// <summary>Where it acts, when that is not a private sandbox on the worker.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Connector { get; init; }

    /// <summary>Every host that it acts on. Default: it names none.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Hosts { get; init; }

    /// <summary>How it goes from host to host.</summary>
    [Id(10), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public Rollout? Rollout { get; init; }

    /// <summary>Files that it is given. Default: none.</summary>
    [Id(11), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<InputFile> Files { get; init; }

    /// <summary>In lists that name only the first hosts of a step: how many it has (additive).</summary>
    [Id(12), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? HostCount { get; init; }

    /// <summary>What else its runbook says of it, by the name of the field. Default: nothing.</summary>
    [Id(13), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<NamedValue> Fields { get; init; }

    /// <summary>As whom and where each of <see cref="Hosts"/> is logged in to, <c>deploy@10.0.0.7</c>, in their order (additive).</summary>
    [Id(14), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public ImmutableArray<string> Logins { get; init; }

    /// <summary>The part of a planned step that approvers see.</summary>
    /// <param name="step">The step.</param>
    /// <param name="fields">What else its runbook says of it.</param>
    public static ApprovalStep Of(PlannedStep step, ImmutableArray<NamedValue> fields) => new()
    {
        StepNumber = step.Number,
        Name = step.Name,
        Rollback = step.Rollback?.Shown,
        Irreversible = step.Irreversible,
        Credentials = [.. step.Credentials.Select(c => c.Id)],
        Writable = step.Writable,
        Network = step.Network,
        Targets = step.Targets,
        Connector = step.Connector,
        Hosts = step.Hosts.IsDefaultOrEmpty ? default : [.. step.Hosts.Select(h => h.Name)],
        Logins = step.Hosts.IsDefaultOrEmpty ? default : [.. step.Hosts.Select(h => h.Login)],
        Rollout = step.Rollout,
        Files = step.Files,
        Fields = fields,
    };
}
