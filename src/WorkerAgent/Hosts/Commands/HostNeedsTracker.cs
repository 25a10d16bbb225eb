using System.Collections.Concurrent;
using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts.Commands;

/// <summary>Learns from failed calls what their hosts need, and remembers that for a while.</summary>
internal sealed class HostNeedsTracker(TimeProvider time)
{
    private const int MaxEntries = 10_000;

    // A lost connection to a slow host is noticed late, so that need is soon forgotten. An approval can take days.
    private static readonly TimeSpan SlowLoginLifetime = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan TerminalLifetime = TimeSpan.FromDays(7);

    private readonly ConcurrentDictionary<(string Name, string Login, HostNeeds Need), TimeSpan> _expiries = [];
    private readonly long _createdAt = time.GetTimestamp();

    private TimeSpan Age => time.GetElapsedTime(_createdAt);

    internal HostNeeds GetNeeds(PlannedHost? host) => host is null
        ? HostNeeds.None
        : FindNeed(host, HostNeeds.Terminal) | FindNeed(host, HostNeeds.SlowLogin);

    /// <summary>Returns false if the need cannot be met. A certificate allows only its own command.</summary>
    internal bool TryAdd(PlannedHost host, HostNeeds need)
    {
        if (need == HostNeeds.None || (need == HostNeeds.Terminal && host.Certificate))
            return false;
        if (_expiries.Count >= MaxEntries)
            _expiries.Clear();
        _expiries[(host.Name, host.Login, need)] = Age + (need == HostNeeds.Terminal ? TerminalLifetime : SlowLoginLifetime);
        return true;
    }

    /// <summary>Returns true if the result shows a new need, and the call has done nothing that repeating it would duplicate.</summary>
    internal bool ShouldRepeat(CommandInvocation call, StepExecutionResult result)
    {
        // A guard's new login must answer before its deadline.
        if (call is not { Host: { } host, Step.NeedsNewLogin: false } || !TryAdd(host, DetectNeed(result) & ~call.Needs))
            return false;
        var isSilentRead = call is { Step.Planned.IsProvenReadOnly: true, CaptureOutput: null } && result.StdoutTail.Length == 0;
        return result.Outcome == StepOutcome.NotRun || isSilentRead;
    }

    // These are the messages of sudo and of OpenSSH, which sends keepalives only after it has authenticated.
    private static HostNeeds DetectNeed(StepExecutionResult result)
    {
        if (result is { Reason: StepReason.Unreachable, Detail: { } detail } && detail.Contains("not responding", StringComparison.Ordinal))
            return HostNeeds.SlowLogin;
        var message = result.Reason == StepReason.BecomeRefused ? result.Detail : result.StderrTail;
        return message?.Contains("you must have a tty to run sudo", StringComparison.Ordinal) == true ? HostNeeds.Terminal : HostNeeds.None;
    }

    private HostNeeds FindNeed(PlannedHost host, HostNeeds need) =>
        _expiries.TryGetValue((host.Name, host.Login, need), out var expiry) && expiry > Age ? need : HostNeeds.None;
}
