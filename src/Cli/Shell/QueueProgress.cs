using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Shell;

/// <summary>How far the run of a queue has come on its hosts.</summary>
internal sealed class QueueProgress
{
    private readonly List<string> _earlierHosts;
    private readonly string? _host;

    internal QueueProgress(SessionView run)
    {
        var rounds = run.Steps.Where(step => step.LineStep is not null).GroupBy(step => step.Hosts[0].Host, StringComparer.Ordinal).ToList();
        var position = Math.Max(0, rounds.FindLastIndex(round => round.First().Outcome.Length > 0));
        _host = rounds.ElementAtOrDefault(position)?.Key;
        _earlierHosts = [.. rounds.Take(position).Select(round => round.Key)];
        LaterHosts = [.. rounds.Skip(position + 1).Select(round => round.Key)];
        // Among the steps of commands, only generated previews have an ID.
        Steps = [.. run.Steps.Where(step => step.StepId.Length == 0 && (step.LineStep is null || step.Hosts[0].Host == _host))];
    }

    /// <summary>The steps of the lines. If the queue runs host by host, they are those of the latest host.</summary>
    internal List<StepView> Steps { get; }

    /// <summary>The hosts on which the queue has not started.</summary>
    internal List<string> LaterHosts { get; }

    /// <summary>Whether some hosts have run other lines than the rest.</summary>
    internal bool IsUneven => LaterHosts.Count > 0 || Steps.Exists(step => step is { LineStep: not null, Outcome: "" or "not_run" });

    internal string Describe()
    {
        var text = $"the queue stopped on {_host}";
        if (_earlierHosts.Count > 0)
            text += $", after {RangeListFormatter.FormatNames(_earlierHosts)}";
        return LaterHosts.Count == 0 ? text : $"{text}; it did not start on {RangeListFormatter.FormatNames(LaterHosts)}";
    }

    /// <summary>Limits the entries to the interrupted host, and returns their copies for the later hosts.</summary>
    /// <param name="remaining">The entries that the interrupted host has yet to run.</param>
    internal List<QueuedChange> SplitByHost(SessionView run, List<QueuedChange> entries, List<QueuedChange> remaining)
    {
        if (!IsUneven)
            return [];
        var copies = LaterHosts.Count == 0 ? [] : entries.ConvertAll(entry => entry.CopyFor(LaterHosts));
        foreach (var (entry, step) in entries.Zip(Steps))
        {
            entry.Shell?.MoveAfter(run, step);
            entry.Request.Hosts = [_host!];
            // A followed log must not hold up the later hosts.
            if (step.LineStep is null && copies.Count > 0)
                remaining.Remove(entry);
        }

        return copies;
    }
}
