using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Runs.AdHoc;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Hosts.Guards;
using Cavra.Actors.Hosts.TrailingReads;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.AdHoc;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>The changes that a shell will submit as one run. Policy checks each as it is added, so that a denial costs no approval.</summary>
internal sealed class ChangeQueue(CommandSubmitter submitter)
{
    private const string NeedsRollback = "needs :rollback COMMAND or :no-rollback REASON";

    private readonly List<QueuedChange> _items = [];

    internal IReadOnlyList<QueuedChange> Items => _items;

    /// <summary>The lines that wait while an interrupted host finishes its own.</summary>
    internal List<QueuedChange> ForLaterHosts { get; } = [];

    internal void AddLaterHosts()
    {
        _items.AddRange(ForLaterHosts);
        ForLaterHosts.Clear();
    }

    internal void DropLaterHosts(ApiCommandContext call)
    {
        if (ForLaterHosts is [var first, ..])
            call.Printer.PrintStatus($"the queue did not start on {RangeListFormatter.FormatNames(first.Request.Hosts!)}");
        ForLaterHosts.Clear();
    }

    internal void ThrowIfFull()
    {
        if (_items.Count >= AdHocCommand.MaxCommandsPerSession)
            throw CliFailureException.WithCode("queue_full", $"a run has at most {AdHocCommand.MaxCommandsPerSession} commands. Use :submit first.");
    }

    internal async Task AddAsync(ApiCommandContext call, QueuedChange change)
    {
        ThrowIfFull();
        await PlanAsync(call, [.. SelectDependencies(change), change]);
        var follow = _items.FindIndex(item => item.Shell is not null && FollowDetector.IsFollow(item.Label));
        if (follow >= 0 && change.Plan.Effect.Action != "read")
        {
            var advice = $"Use :submit or :drop {follow + 1} first.";
            throw CliFailureException.WithCode("follows_log", $"`{_items[follow].Label}` never ends, so this line would not run. {advice}");
        }

        _items.Add(change);
    }

    /// <summary>Gives the follow at the end of a change its own entry. Until the queue is submitted, <c>:rollback</c> means the whole line.</summary>
    internal async Task SplitFollowAsync(ApiCommandContext call)
    {
        var index = _items.FindLastIndex(item => item.Plan.Effect.Action != "read");
        if (index < 0 || _items.Count >= AdHocCommand.MaxCommandsPerSession || _items[index] is not { Shell: not null, Edit: null } line
            || FollowSplitter.Split(line.Request.Command ?? "", sharesState: true) is not var (changeText, followText))
            return;
        var change = line.CopyFor([.. line.Request.Hosts!]);
        change.Label = change.Request.Command = changeText;
        var typed = line.Request;
        var request = new CommandOfHandRequest { Command = followText, Hosts = typed.Hosts, Become = typed.Become, Timeout = typed.Timeout };
        var follow = new QueuedChange(followText, request) { Shell = line.Shell };
        await PlanAsync(call, [.. _items[..index], change, follow]);
        if (follow.Plan.Effect.Action != "read")
            return;
        _items[index] = change;
        _items.Insert(index + 1, follow);
    }

    /// <summary>Plans the queue again, after entries that others may depend on have left it.</summary>
    internal Task RefreshAsync(ApiCommandContext call) => _items is [{ Shell: not null }, ..] ? PlanAsync(call, _items) : Task.CompletedTask;

    /// <summary>Returns the directory that the shell is expected to have before an entry, by default a new one. Null if it is unknown.</summary>
    internal string? GetDirectory(UserShell shell, QueuedChange? before = null)
    {
        if (_items.TakeWhile(item => item != before).LastOrDefault(item => item.Shell == shell) is not { } last)
            return shell.Directory;
        return last.Plan.Shell.Directory is { Length: > 0 } directory ? directory : null;
    }

    /// <summary>Gives the last command a written rollback, or a reason for having none.</summary>
    internal async Task SetRollbackAsync(ApiCommandContext call, string? rollback, string? reason, bool isGuarded = false)
    {
        if (_items is not [.., var last] || (rollback ?? reason) is "")
            throw new CliFailureException("queue a command first, then type :rollback COMMAND or :no-rollback REASON.", ExitCodes.Usage);
        var request = new CommandOfHandRequest();
        last.Request.CopyTo(request);
        request.Rollback = rollback;
        request.NoRollback = reason;
        request.Guard = isGuarded ? true : null;
        await ReplaceLastAsync(call, request, last.Label);
    }

    internal Task ExtendLastAsync(ApiCommandContext call, string text)
    {
        var request = new CommandOfHandRequest();
        _items[^1].Request.CopyTo(request);
        request.Command += " " + text;
        return ReplaceLastAsync(call, request, request.Command);
    }

    private async Task ReplaceLastAsync(ApiCommandContext call, CommandOfHandRequest request, string label)
    {
        var last = _items[^1];
        var changed = new QueuedChange(last.Label, request) { Shell = last.Shell, Status = last.Status, Sql = last.Sql };
        await PlanAsync(call, [.. _items[..^1], changed]);
        last.Effect = changed.Effect;
        last.Plan = changed.Plan;
        last.Label = label;
        last.Request = request;
        Print(call, last, "queued ");
    }

    /// <summary>Removes a change. An edit's draft stays, and is offered again.</summary>
    internal void Remove(QueuedChange change) => _items.Remove(change);

    /// <summary>Removes a change that has run or is no longer wanted, with its draft or stored copy.</summary>
    internal async Task DiscardAsync(ApiCommandContext call, QueuedChange change)
    {
        Remove(change);
        change.Edit?.DiscardDraft();
        if (change.Upload is { } upload)
            await upload.ReleaseAsync(call);
    }

    internal void Print(ApiCommandContext call, QueuedChange change, string prefix = "")
    {
        var line = $"{prefix}{_items.IndexOf(change) + 1}. {AdHocRunbookBuilder.FormatStepName(change.Label)}  ({change.Effect})";
        if (change.DestroysData)
            call.Printer.PrintAlert(line, isStatus: true);
        else
            call.Printer.PrintStatus(line);
        if (change.Edit is { } edit)
            call.Context.Error.Write(TerminalTextEscaper.EscapeMultiline(edit.Diff));
        if (change == _items[^1] && LacksGuard(change))
            call.Printer.PrintStatus("this could lock Cavra out. Type :guard COMMAND to give the host a rollback that it then runs by itself");
    }

    /// <summary>At a terminal, the prompt counts the queue, so a new line is repeated only with news about it.</summary>
    internal void Announce(ApiCommandContext call, QueuedChange change)
    {
        var hasNews = change is { Edit: not null } or { DestroysData: true } or { Effect: NeedsRollback }
            || IsGuarded(change) || LacksGuard(change);
        if (hasNews || !call.IsInteractive)
            Print(call, change, "queued ");
    }

    /// <summary>Names the changes without an undo that <see cref="Announce"/> has not shown.</summary>
    internal void PrintMissingUndos(ApiCommandContext call)
    {
        var names = _items.Where(item => item.Effect == Sessions.StepEffect.NoUndoLabel).Select(item => item.Label).ToList();
        if (call.IsInteractive && names.Count > 0)
            call.Printer.PrintStatus($"{Sessions.StepEffect.NoUndoLabel}: {AdHocRunbookBuilder.FormatStepName(string.Join('\n', names))}");
    }

    private static bool IsGuarded(QueuedChange change) => change.Plan.Fields.Any(field => field.Name == "guard");

    private static bool LacksGuard(QueuedChange change) => change.Plan.Fields.Any(field => field.Name == LockoutWarning.Field);

    private static string DescribeEffect(QueuedChange change, bool lacksRollback)
    {
        var step = change.Plan;
        if (lacksRollback && step is { Rollback.Exists: false, Effect.Action: not "read" } && change.Request.NoRollback is null)
            return NeedsRollback;
        var label = (step.ReadEffect() with { DestroysData = change.DestroysData }).ToLabel();
        if (change.Request.NoRollback is { } reason)
            return $"{label}: {reason}";
        var isUnchecked = change is { Shell: not null, Request.Rollback: null, Edit: null } && step.Effect.Reversal is "partial" or "exact";
        var guard = IsGuarded(change) ? ", guarded against a lockout" : "";
        return (isUnchecked ? "can be undone, if the host can save it" : label) + guard;
    }

    /// <summary>
    /// A line's plan depends on the lines that set state, and on whether an earlier change to its hosts can be rolled back. Leaving out the
    /// others keeps a long queue fast. <c>:submit</c> plans them all.
    /// </summary>
    private IEnumerable<QueuedChange> SelectDependencies(QueuedChange change)
    {
        if (change.Shell is null)
            return _items;
        var hosts = change.Request.Hosts ?? [];
        var reversible = _items.FindLast(item => item.Plan.Rollback.Exists && hosts.SequenceEqual(item.Request.Hosts ?? []));
        return _items.Where(item => item.Plan.Shell.ChangesState || item == reversible || !hosts.SequenceEqual(item.Request.Hosts ?? []));
    }

    /// <summary>A line's plan depends on the lines before it. That of SQL does so only on a shared connection.</summary>
    private async Task PlanAsync(ApiCommandContext call, List<QueuedChange> entries)
    {
        var isJoined = QueuedSql.ShareConnection(entries);
        entries = entries[^1].Shell is null && !isJoined ? entries[^1..] : entries;
        var request = QueuedChange.Combine(entries);
        request.Diff = null;
        var preview = await submitter.PreviewAsync(call, request);
        if (preview.Problems.FirstOrDefault(problem => problem.Code != ApiError.RollbackRequired) is { } refusal)
        {
            var advice = string.Concat(refusal.Rules.Select(rule => ApiErrorTranslator.FormatAdvice(rule.Id)));
            throw CliFailureException.WithCode(refusal.Code, refusal.Detail + advice);
        }
        var steps = isJoined ? entries.Select(_ => preview.Steps[^1]) : preview.Steps.TakeLast(entries.Count);
        foreach (var (entry, step) in entries.Zip(steps))
        {
            entry.Plan = step;
            entry.Effect = DescribeEffect(entry, lacksRollback: preview.Problems.Count > 0);
        }
    }
}
