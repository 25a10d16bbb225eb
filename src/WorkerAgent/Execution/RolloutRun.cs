using System.Diagnostics;
using Cavra.Actors.Runbooks.Rollouts;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.WorkerAgent.Execution;

/// <summary>Runs a step's command on its hosts in the order and with the concurrency set by its <see cref="RolloutSchedule"/>.</summary>
internal sealed class RolloutRun(CommandProcess commands, StepRun step, IStepObserver observer, OutputPump pump, PreviewGuard guard)
{
    /// <summary>
    /// The maximum number of concurrent processes, regardless of the runbook's setting. Each needs a sandbox and a connection.
    /// </summary>
    internal const int MostAtOnce = 64;

    private const int MostNamed = 10;

    /// <summary>
    /// The maximum number of hosts per progress frame when the step saves artifacts, because each host can list up to the artifact limit.
    /// </summary>
    private const int MostTold = 16;

    private readonly Dictionary<Task<StepEnd>, PlannedHost> _running = [];
    private readonly List<(PlannedHost Host, StepEnd End)> _ended = [];
    private Task? _starting;
    private Task _telling = Task.CompletedTask;

    /// <summary>Whether a single process handles each batch of hosts. The whole batch then finishes before the next one starts.</summary>
    private readonly bool _isTogether = step.Planned is { } planned && StepConnectorTable.Of(planned).TakesAllHosts;

    internal async Task<StepEnd> Run(CancellationToken cancellationToken)
    {
        var watch = Stopwatch.StartNew();
        var hosts = step.Hosts.ToDictionary(host => host.Name, StringComparer.Ordinal);
        var rollout = step.Planned?.Rollout ?? new Rollout(1, 1, 0);
        if (step.IsRollback)
            rollout = rollout with { StopAfter = int.MaxValue, Canary = 0 };
        if (!_isTogether)
            rollout = rollout with { AtOnce = Math.Min(rollout.AtOnce, MostAtOnce) };
        var schedule = RolloutSchedule.Of([.. step.Hosts.Select(host => host.Name)], rollout);
        while (!schedule.IsOver)
        {
            var news = ImmutableArray.CreateBuilder<HostProgress>();
            if (_running.Count > 0 && IsFull(schedule))
            {
                await (_isTogether ? Task.WhenAll(_running.Keys) : (Task)Task.WhenAny(_running.Keys));
                foreach (var task in _running.Keys.Where(task => task.IsCompleted).ToList())
                    schedule = End(schedule, task, await task, news);
            }

            if (cancellationToken.IsCancellationRequested || step.IsHeld())
                schedule = schedule.Stop();
            List<PlannedHost> next = [];
            while (schedule.Next() is (var after, { } name))
            {
                schedule = after;
                next.Add(hosts[name]);
                news.Add(new HostProgress { Host = name, State = StepState.Running });
            }

            // Report the hosts before their commands run, so that it is known where a stopped step may have acted. Connecting proceeds in
            // parallel.
            var told = news.Count > 0 ? _telling = Tell(_telling, news.DrainToImmutable()) : _telling;
            Begin([.. next], () => Task.WhenAll(told, Starting()), cancellationToken);
        }

        await _telling.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return Sum(schedule, cancellationToken) with { ExecutionMs = watch.ElapsedMilliseconds };
    }

    private void Begin(ImmutableArray<PlannedHost> next, Func<Task> starting, CancellationToken cancellationToken)
    {
        if (!_isTogether)
        {
            foreach (var host in next)
                _running.Add(One(host, starting, cancellationToken), host);
        }
        else if (!next.IsEmpty)
        {
            var all = Together(next, starting, cancellationToken);
            foreach (var host in next)
                _running.Add(EndOf(all, host), host);
        }
    }

    private async Task<StepEnd> One(PlannedHost host, Func<Task> starting, CancellationToken cancellationToken) =>
        await guard.Change(host, starting, cancellationToken)
        ?? await commands.Run(step, host, starting, observer.AwaitLease, pump, cancellationToken);

    private async Task<IReadOnlyDictionary<string, StepEnd>> Together(
        ImmutableArray<PlannedHost> hosts, Func<Task> starting, CancellationToken cancellationToken) =>
        await guard.Change(hosts, starting, cancellationToken)
        ?? await commands.RunTogether(step, hosts, starting, observer.AwaitLease, pump, cancellationToken);

    private static async Task<StepEnd> EndOf(Task<IReadOnlyDictionary<string, StepEnd>> all, PlannedHost host) => (await all)[host.Name];

    /// <summary>Records the step's start once, for whichever host is ready first. Thread-safe.</summary>
    private Task Starting()
    {
        lock (_running)
            return _starting ??= observer.Starting();
    }

    /// <summary>
    /// Reports host progress after the previous report has finished, even if that one failed. A host does not start if its start cannot be
    /// reported.
    /// </summary>
    private async Task Tell(Task before, ImmutableArray<HostProgress> hosts)
    {
        await before.ContinueWith(static _ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        foreach (var some in hosts.Chunk(step.Keeper is null ? hosts.Length : MostTold))
            await pump.Tell([.. some]);
    }

    private static bool IsFull(RolloutSchedule schedule) => schedule.Next().Host is null;

    private RolloutSchedule End(RolloutSchedule schedule, Task<StepEnd> task, StepEnd end, ImmutableArray<HostProgress>.Builder news)
    {
        _running.Remove(task, out var host);
        _ended.Add((host!, end));
        var isGood = end.Outcome == StepOutcome.Succeeded;
        news.Add(new HostProgress
        {
            Host = host!.Name,
            State = isGood ? StepState.Succeeded : StepState.Failed,
            Outcome = end.Outcome,
            Reason = end.Reason,
            ExitCode = end.ExitCode,
            ExecutionMs = end.ExecutionMs,
            Outputs = end.Outputs,
            KeptFiles = end.KeptFiles,
            Detail = Words(end) is { Length: > 500 } detail ? detail[..500] : Words(end),
        });
        // Stop the rollout on a changed host key: the host may be an impostor, and the other hosts may be affected too.
        return schedule.End(isGood, stops: end.Reason == StepReason.HostKeyChanged);
    }

    /// <summary>
    /// Returns the failure detail, followed by the last line of standard error if the command exited with an unexpected code.
    /// </summary>
    private static string? Words(StepEnd end) =>
        end is { Reason: StepReason.ExitCode, Detail: { } detail }
        && end.StderrTail.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) is [.., var last]
            ? $"{detail}: {last}"
            : end.Detail;

    /// <summary>Returns the failure detail without a leading host name, for messages that already name the host.</summary>
    private static string? WordsWithout(string host, StepEnd end) =>
        Words(end) is { } words && words.StartsWith(host + " ", StringComparison.Ordinal) ? words[(host.Length + 1)..] : Words(end);

    /// <summary>
    /// Returns whether the host failed to confirm that the command was terminated. A lost connection is excluded, because the host then
    /// terminates the command itself.
    /// </summary>
    private static bool MayStillRun(StepEnd end) => end is { Outcome: StepOutcome.Unknown, Reason: StepReason.Timeout or StepReason.Cancelled };

    private StepEnd Sum(RolloutSchedule schedule, CancellationToken cancellationToken)
    {
        var failed = _ended.Where(e => e.End.Outcome != StepOutcome.Succeeded).ToList();
        var notBegun = schedule.Hosts.Length - schedule.Begun;
        var treeGone = _ended.TrueForAll(e => e.End.TreeGone);
        if (failed.Count == 0 && notBegun == 0)
            return new StepEnd { Outcome = StepOutcome.Succeeded, ExitCode = step.Expect.ExitCode, TreeGone = treeGone };
        if (failed.Count == 0)
            return new StepEnd
            {
                Outcome = _ended.Count == 0 ? StepOutcome.NotRun : StepOutcome.Failed,
                Reason = StepReason.Cancelled,
                Detail = $"stopped; {notBegun} {(notBegun == 1 ? "host has" : "hosts have")} not started",
            };

        var first = failed.Find(e => e.End.Reason == StepReason.HostKeyChanged) is { Host: not null } changed ? changed : failed[0];
        var names = string.Join(", ", failed.Take(MostNamed).Select(e => e.Host.Name)) + (failed.Count > MostNamed ? ", ..." : "");
        var rest = notBegun == 0 ? "" : $"; {notBegun} not started";
        return new StepEnd
        {
            // If the command ran on no host, there is nothing to roll back. If it may still be running, the outcome is unknown, because a
            // rollback would race with it.
            Outcome = _ended.TrueForAll(e => e.End.Outcome == StepOutcome.NotRun) ? StepOutcome.NotRun
                : _ended.Exists(e => MayStillRun(e.End)) ? StepOutcome.Unknown
                : StepOutcome.Failed,
            Reason = cancellationToken.IsCancellationRequested ? StepReason.Cancelled
                : _ended.Exists(e => MayStillRun(e.End)) ? StepReason.Timeout
                : first.End.Reason,
            ExitCode = first.End.ExitCode,
            Detail = (schedule.Hosts.Length == 1 ? "" : $"failed on {failed.Count} of {schedule.Hosts.Length} hosts ({names}){rest}. ")
                + $"{first.Host.Name}: {WordsWithout(first.Host.Name, first.End)}",
            TreeGone = treeGone,
        };
    }
}
