using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Investigations;

/// <summary>Loads excerpts of what the reads of one timeline printed.</summary>
internal sealed class TimelineOutputReader(ISessionReader sessions)
{
    private const int MaxExcerptsPerRun = 5;
    private const int MaxExcerptBytes = 2000;
    private const int MaxExcerptLines = 15;
    private const int MaxTotalLength = 200_000;

    private int _totalLength;

    public async Task<TimelineEntry> AddOutputsAsync(TimelineEntry entry, CancellationToken cancellationToken)
    {
        var run = entry.Run;
        var steps = run.Steps.Where(step => step is { ServesStep: null, StartedAt: not null }).ToList();
        if (steps.Count == 0)
            return entry;
        if (MayBeSensitive(run) || _totalLength >= MaxTotalLength)
            return entry with { HasMoreOutput = true };

        var sources = steps.SelectMany(ListHosts, (step, host) => (Step: step, Host: host)).Take(MaxExcerptsPerRun + 1).ToList();
        entry = entry with { HasMoreOutput = sources.Count > MaxExcerptsPerRun };
        foreach (var (step, host) in sources.Take(MaxExcerptsPerRun))
        {
            var (text, isCut) = await ReadExcerptAsync(run, step, host, cancellationToken);
            _totalLength += text.Length;
            string?[] names = [steps.Count > 1 ? step.Label ?? step.Name : null, host];
            if (text.Length > 0)
                entry = entry with { Outputs = entry.Outputs.Add(new(string.Join(" on ", names.OfType<string>()), text)) };
            entry = entry with { HasMoreOutput = entry.HasMoreOutput || isCut };
        }

        return entry;
    }

    /// <summary>The output of such reads is no text for a postmortem, also where it is not private.</summary>
    private static bool MayBeSensitive(SessionView run) =>
        run.Steps.Any(step => step.HasPrivateOutput)
        || run.Grant is not null
        || run.BreakGlass is not null
        || run.Approvals.Any(approval => !approval.Votes.IsEmpty)
        || RunDescriber.ListBecomeUsers(run).Count > 0
        || run.Steps.Any(step => step.Command.ToString().Contains("sudo", StringComparison.Ordinal));

    /// <summary>A single null stands for the whole output of a step that has at most one host.</summary>
    private static IEnumerable<string?> ListHosts(StepView step)
    {
        if (step.AllHosts.Length <= 1)
            return [null];
        return step.AllHosts.OrderByDescending(host => host.State == StepState.Failed).Select(host => host.Host);
    }

    private async Task<(string Text, bool IsCut)> ReadExcerptAsync(SessionView run, StepView step, string? host, CancellationToken cancellationToken)
    {
        var start = await ReadAsync(0);
        var text = Encoding.UTF8.GetString(start.Bytes);
        var isLong = start.Total > MaxExcerptBytes;
        if (FileEditCommand.Parse(step.Command.ToString()) is not null)
            return OpenedFile.IsPublicOutput(text) ? Limit(OpenedFile.RemoveHeader(text), ..MaxExcerptLines) : ("", true);

        if (isLong)
        {
            var end = await ReadAsync(start.Total - MaxExcerptBytes);
            // The first line is incomplete, unless it is the only one.
            text = Encoding.UTF8.GetString(end.Bytes).TrimEnd().Split('\n', 2)[^1];
        }

        return Limit(text, ^MaxExcerptLines..);

        Task<OutputSlice> ReadAsync(long offset) =>
            sessions.ReadStepOutputAsync(run.TenantId, run.SessionId, step.StepNumber, "all", offset, MaxExcerptBytes, cancellationToken, host);

        (string, bool) Limit(string output, Range kept)
        {
            var lines = output.TrimEnd().Split('\n');
            return (string.Join('\n', lines.Take(kept)), isLong || lines.Length > MaxExcerptLines);
        }
    }
}
