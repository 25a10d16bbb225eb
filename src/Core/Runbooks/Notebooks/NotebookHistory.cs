using Cavra.Actors.Hosts.Terminals;
using Cavra.Actors.Identity;
using Cavra.Actors.Investigations;
using Cavra.Actors.Runbooks.Terminals;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Notebooks;

/// <summary>The runs of a notebook's blocks, oldest first. The shell state is derived from them, so it needs no write of its own.</summary>
public sealed record NotebookHistory(ImmutableArray<BlockRun> Runs)
{
    /// <summary>The ID of the newest run, or 0.</summary>
    public long NewestSessionId => Runs is [.., var newest] ? newest.Id.Value : 0;

    public BlockRun? FindLatestRun(string blockId) => Runs.LastOrDefault(r => r.BlockId == blockId);

    /// <summary>Returns a run that has not ended and that may still change the shell state, or null.</summary>
    /// <param name="idempotencyKey">The key of the new request. A retried request does not wait for the run that it started.</param>
    public BlockRun? FindPendingChange(string? idempotencyKey) => Runs.FirstOrDefault(
        r => r is { State: CommandBlockState.Running, ChangesShell: true } && (idempotencyKey is null || r.IdempotencyKey != idempotencyKey));

    /// <summary>Returns the state in which the next block starts.</summary>
    public SharedTerminal CreateTerminal(string scope, NotebookProgress progress) => new(scope)
    {
        States = GetShellStates(progress),
        Defaults =
        [
            .. progress.Values.Where(v => v.SealedValue is not null || v is { Name: ['$', ..], Value.Length: > 0 })
                .Select(v => new ShellVariable(NotebookPlaceholders.GetVariableName(v.Name))
                {
                    Value = v.Value,
                    SealedValue = v.SealedValue,
                    SetBy = v.SetBy,
                }),
        ],
        Worker = Runs.LastOrDefault(r => r.LocalWorker is not null)?.LocalWorker,
    };

    internal ImmutableArray<ShellState> GetShellStates(NotebookProgress progress)
    {
        var machines = new SortedDictionary<string, ImmutableArray<ShellVariable>>(StringComparer.Ordinal);
        foreach (var change in Runs.Where(r => r.Id.Value > progress.ResetAfterSessionId).SelectMany(r => r.ShellChanges))
        {
            foreach (var machine in change.Hosts.DefaultIfEmpty(ShellStates.Worker))
                machines[machine] = ShellStates.ApplyChanges(machines.GetValueOrDefault(machine, []), change.Variables);
        }

        // The worker has no name, so it cannot be in a group with hosts.
        return [.. machines.GroupBy(m => m.Key == ShellStates.Worker).SelectMany(g => ShellStates.GroupByVariables(g.Select(m => (m.Key, m.Value))))];
    }
}

/// <summary>One run of a notebook's block.</summary>
public sealed record BlockRun(SessionId Id, string BlockId, CommandBlockState State)
{
    /// <summary>Whether the command may change variables or the working directory.</summary>
    public bool ChangesShell { get; init; }

    public ImmutableArray<ShellState> ShellChanges { get; init; } = [];

    public string? IdempotencyKey { get; init; }

    /// <summary>The worker in whose sandbox the command ran. Null if it ran on hosts or did not start.</summary>
    public WorkerId? LocalWorker { get; init; }

    /// <summary>Returns the block run that a session represents, or null if the session is not one.</summary>
    public static BlockRun? FromSession(SessionView session)
    {
        if (session is not { RunbookId: AdHocCommand.RunbookId, Steps: [var step] }
            || session.Inputs?.Json.GetValueOrDefault(NotebookBlockRef.IdInput) is not { } blockId)
            return null;
        var state = session.State switch
        {
            SessionState.Completed => CommandBlockState.Succeeded,
            SessionState.Failed or SessionState.Cancelled => CommandBlockState.Failed,
            _ => CommandBlockState.Running,
        };
        var block = ShellBlock.Analyze(step.Command);
        var saves = SharedTerminalBinder.ListSavedNames(block);
        ImmutableArray<string> hosts = [.. step.AllHosts.Select(h => h.Host)];
        var changes = step.ShellChanges.IsDefault ? [] : step.ShellChanges;
        if (state == CommandBlockState.Succeeded && changes.IsEmpty && !saves.IsEmpty)
        {
            // Later blocks must not silently get the previous values.
            var problem = $"run {session.SessionId} did not report its variables, because the command replaced its shell process or the variables exceed {ShellState.MaxBytes / 1024} KiB";
            var missing = saves.Remove(ShellVariable.Any).Select(name => ShellStates.CreateMissing(name, problem));
            changes = [new() { Hosts = hosts, Variables = [.. missing] }];
        }

        return new(session.SessionId, JsonElement.Parse(blockId).ToString(), state)
        {
            ChangesShell = !saves.IsEmpty,
            ShellChanges = AddAuthors(changes, block, session.RequestedByOwner ?? session.RequestedBy, step.Suppliers),
            IdempotencyKey = session.IdempotencyKey,
            LocalWorker = hosts.IsEmpty && step.StartedAt is not null ? session.WorkerId : null,
        };
    }

    /// <summary>Attributes each change to the requester, and to everyone who chose a value from which the command may have derived it.</summary>
    private static ImmutableArray<ShellState> AddAuthors(
        ImmutableArray<ShellState> changes, ShellBlock block, string requester, ImmutableArray<ValueSupplier> suppliers)
    {
        suppliers = suppliers.IsDefault ? [] : suppliers;
        ImmutableArray<string> ListAuthors(IEnumerable<ValueSupplier> sources) =>
            [.. sources.Select(s => s.Person).Prepend(requester).Distinct(StringComparer.Ordinal)];
        var ofText = ListAuthors(suppliers.Where(s => s.IsInText));
        var ofAll = ListAuthors(suppliers);
        return ShellStates.MapVariables(
            changes, v => v with { SetBy = v.Value is { } value && block.Assigned.GetValueOrDefault(v.Name) == value ? ofText : ofAll });
    }
}
