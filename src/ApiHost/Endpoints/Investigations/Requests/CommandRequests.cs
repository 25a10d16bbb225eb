using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Endpoints.Executions;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Investigations;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Identity;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;

/// <summary>A command or runbook for the investigation or paused run in the request's path.</summary>
[SchemaName("CommandOfHandRequest")]
internal record ChildCommandRequest : CommandFields
{
    [Description("Additional commands to run afterward in the same run. One approval covers all of them")]
    public ImmutableArray<FollowUpCommandFields> Then { get; init; } = [];

    [Description("The command's standard input. Viewers of the run see only its size and hash")]
    public PipedInputFields? Stdin { get; init; }

    [Description("True gives the preview its own step, before the command. False omits it. By default, a change is previewed without a step")]
    public bool? Diff { get; init; }

    [Description("Fail with not_read_only unless Cavra can prove that every command is read-only")]
    public bool ReadOnly { get; init; }

    [Description("Pause at a failed command instead of ending the run, unless a guard or a failed test rolls it back")]
    public bool PauseOnFailure { get; init; }

    [Description("If all commands have the same hosts, finish them on one host before starting on the next")]
    public bool HostByHost { get; init; }

    [Name(MaxNameLength), Description("The ID of a saved runbook to run instead of a command")]
    public string? RunbookId { get; init; }

    [Name(MaxNameLength)]
    [Description("The ID of the notebook block that the command is for. The command then runs in the block's shell, with the variables and "
        + "working directory of earlier blocks")]
    public string? Block { get; init; }

    [Description("When to start, within 30 days. Approval is requested now")]
    public DateTimeOffset? StartAt { get; init; }

    [Description("The latest start, up to a day after start_at (default: one hour after it)")]
    public DateTimeOffset? StartBy { get; init; }

    [Description("Run the commands as ssh, kubectl or psql would: without 'set -eu', and without a rollback after an exit code")]
    public bool Wrapped { get; init; }

    [Description("With 'wrapped' or 'database', show the run only to you, approvers and auditors, and keep the commands out of its title")]
    public bool Private { get; init; }

    [MaxLength(RunFields.MaxInputs), Description("Runbook input values, keyed by name")]
    public Dictionary<string, JsonElement>? Inputs { get; init; }

    [Masked(SessionOrigin.MaxReasonLength), Description("The reason for the command (shown to approvers)")]
    public string? Reason { get; init; }

    [IdempotencyKey]
    public string? IdempotencyKey { get; init; }

    /// <summary>Combines the fields, and adds the errors that involve more than one.</summary>
    public virtual RequestedCommand Combine(FieldErrors errors)
    {
        var command = ToCommand(errors);
        command = command with
        {
            // Each follow-up command has already reported its errors under its own path.
            Then = [.. Then.Select(next => next.ToCommand(new()))],
            IsRollbackDefault = command.IsRollbackDefault && !ReadOnly,
            RequiresProvenRead = ReadOnly,
            ShouldShowDiff = Diff == true && !ReadOnly,
            DeclinesDiff = Diff == false,
            PausesOnFailure = PauseOnFailure,
            IsHostByHost = HostByHost,
        };
        if (Stdin is not null) command = CommandRules.AddInput(command, Stdin.ToInput(), hasBlock: Block is not null, errors);
        var runbookId = RunbookIds.Normalize(RunbookId);
        var window = RunFields.ToWindow(StartAt, StartBy, errors);
        CommandRules.CheckRequest(command, hasRunbook: runbookId is not null, hasBlock: Block is not null, hasWindow: window is not null, errors);
        var isTyped = (runbookId ?? Block) is null;
        if (Wrapped) command = CommandRules.Wrap(command, isTyped, errors);
        if (Private) command = CommandRules.Hide(command, isTyped, errors);
        return new(runbookId is null ? command : null, runbookId, RunFields.ToInputsJson(Inputs), Reason, Block, window)
        {
            IdempotencyKey = IdempotencyKey,
        };
    }
}

[SchemaName("CommandOfHandPreview")]
internal sealed record ChildCommandPreview : ChildCommandRequest;

/// <summary>A command or runbook that names no parent.</summary>
internal record CommandRequest : ChildCommandRequest
{
    [Name(RunFields.MaxIdLength), Description("The ticket whose investigation records the command (default: your own implicit investigation)")]
    public string? TicketId { get; init; }

    [Description("The environment. Optional if only one is possible")]
    public TargetEnvironment? Environment { get; init; }

    [Description("Without 'ticket_id', use the only open investigation that you have joined in the targets' environment. One that you only named in a "
        + "command counts until it has been idle for an hour, and only for requests with the same Cavra-Terminal header")]
    public bool UseJoined { get; init; }

    public override RequestedCommand Combine(FieldErrors errors)
    {
        var requested = base.Combine(errors);
        if (Block is not null) errors.Fail("block", "is allowed only in POST /api/v1/investigations/{id}/commands");
        RunFields.CheckTicket(TicketId, errors);
        return requested;
    }
}

internal sealed record CommandPreview : CommandRequest;

/// <summary>The command or runbook that a valid request asks for.</summary>
internal sealed record RequestedCommand(
    AdHocCommand? Command, string? RunbookId, ImmutableSortedDictionary<string, string> Inputs, string? Reason, string? BlockId, RunWindow? Window)
{
    public string? IdempotencyKey { get; init; }

    public SessionOrigin? CreateOrigin(Actor actor)
    {
        var origin = CreateSessionHandler.CreateOrigin(actor, Reason);
        return Window is null ? origin : (origin ?? new(actor.Source, actor.Subject)) with { Window = Window };
    }
}
