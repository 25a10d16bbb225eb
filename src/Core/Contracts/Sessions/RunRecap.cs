using System.Text.Json.Serialization;
using Cavra.Actors.Identity;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Sessions;

/// <summary>The account of a run or an approval request that every client shows. Lists have only the headline, outcome, label and cause.</summary>
[GenerateSerializer, Alias("cavra.run-recap"), Immutable]
public sealed record RunRecap
{
    /// <summary>Who asked for what, where and why. For a run, this is its latest request to people.</summary>
    [Id(0), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Request { get; init; }

    /// <summary>The same sentence in parts, for clients that format it. Present only in approvals.</summary>
    [Id(1), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<RecapPart> RequestParts { get; init; }

    /// <summary>Whether the requested steps can be undone, in the words of release 1.1.0. Show <c>effect_label</c> instead.</summary>
    [Id(2), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Effect { get; init; }

    /// <summary>The latest rejections, oldest first. Absent if there are none.</summary>
    [Id(3), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<Objection> Objections { get; init; }

    /// <summary>The fate of the run's changes. Absent while the run continues, and if it only read or never started a change.</summary>
    [Id(4), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunOutcome? Outcome { get; init; }

    /// <summary>The outcome's name for people.</summary>
    [Id(5), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Label { get; init; }

    /// <summary>A sentence that explains the outcome.</summary>
    [Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Result { get; init; }

    /// <summary>Where and why the run failed, stopped or was rejected.</summary>
    [Id(7), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public RunCause? Cause { get; init; }

    /// <summary>A sentence on what was rolled back, and what remains.</summary>
    [Id(8), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Rollback { get; init; }

    /// <summary>Whether the changes can be undone. Absent unless the run has finished and left a change.</summary>
    [Id(9), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public UndoRecap? Undo { get; init; }

    /// <summary>The labels of the requested steps, such as "can be undone", "no automatic undo" and "destroys data" (additive).</summary>
    [Id(740), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? EffectLabel { get; init; }

    /// <summary>What the request does, such as "Edit nginx.conf and restart nginx on 2 hosts". Show the title if it is absent (additive).</summary>
    [Id(960), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? Headline { get; init; }

    /// <summary>The actions of the steps that only control services. Present only in approvals (additive).</summary>
    [Id(961), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] public ImmutableArray<ServiceAction> Services { get; init; }

    /// <summary>The reason that was given for asking again after a rejection (additive).</summary>
    [Id(1470), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] public string? RetryReason { get; init; }

    public RunRecap WithOutcome(RunOutcome outcome, string? result = null)
    {
        var words = outcome.ToWireName().Replace('_', ' ');
        return this with { Outcome = outcome, Label = char.ToUpperInvariant(words[0]) + words[1..], Result = result };
    }
}

/// <summary>A part of a sentence.</summary>
/// <param name="Text">The words, with the spaces around them.</param>
/// <param name="Kind">One of text, name, person, environment, window and warning.</param>
[GenerateSerializer, Alias("cavra.recap-part"), Immutable]
public sealed record RecapPart(string Text, string Kind = "text");

/// <summary>A rejection of a request.</summary>
/// <param name="SessionId">The run that asked. An open request also lists its requester's recent runs with the same ticket or plan.</param>
/// <param name="By">The approver.</param>
/// <param name="Notes">The approver's comment.</param>
/// <param name="At">When the request was rejected.</param>
[GenerateSerializer, Alias("cavra.objection"), Immutable]
public sealed record Objection(SessionId SessionId, string By, string? Notes, DateTimeOffset At)
{
    public string Describe(string name) => $"{name} rejected run {SessionId}" + (string.IsNullOrEmpty(Notes) ? "." : $": “{Notes}”");
}

/// <summary>The fate of a run's changes.</summary>
[GenerateSerializer, Alias("cavra.run-outcome")]
[JsonConverter(typeof(SnakeCaseEnumConverter<RunOutcome>))]
public enum RunOutcome
{
    /// <summary>All changes were made.</summary>
    Applied,

    /// <summary>The run stopped or skipped a step, and some changes remain.</summary>
    PartlyApplied,

    /// <summary>Another run reversed the changes.</summary>
    Undone,

    /// <summary>Another run reversed some of the changes.</summary>
    PartlyUndone,

    /// <summary>An approver rejected the run before it changed anything.</summary>
    Rejected,

    /// <summary>The changes were rolled back, and no check was repeated.</summary>
    RolledBack,

    /// <summary>The changes were rolled back, and the failed check passes again.</summary>
    Recovered,

    /// <summary>The failed check also fails after the rollback.</summary>
    StillFailing,
}
