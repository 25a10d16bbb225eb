using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Channel;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Undo;

namespace Cavra.Actors.WorkerAgent.Hosts.Probes;

/// <summary>Keeps one host's lists on the server, for approvers and for the worker that runs the step.</summary>
internal sealed class MatchListClient
{
    private const int MaxPageLength = 600_000;
    private readonly SavedObjectClient _chunks;
    private readonly string _host;
    private readonly int _hostIndex;

    internal MatchListClient(StepExecution step, string host)
    {
        var number = step.Planned!.HostChange!.Probe!.PreviewStep;
        var preview = step.EarlierSteps.FirstOrDefault(earlier => earlier.Number == number, step.Planned);
        _chunks = step.CopyChunks!.ForStep(number);
        _host = host;
        _hostIndex = preview.Hosts.TakeWhile(other => other.Name != host).Count();
    }

    /// <exception cref="OrchestratorClientException">The lists were not stored.</exception>
    internal async Task SaveAsync(HostMatches matches, string diff, CancellationToken cancellationToken)
    {
        var parts = matches.Lists.Any(list => list.Entries.Length > HostMatches.SampleSize) ? matches.Lists.SelectMany(Split).ToList() : [];
        if (parts.Count > MatchPage.MaxPage)
            throw new OrchestratorClientException(ApiError.FileTooLarge, "the list is too long");
        foreach (var (index, part) in parts.Index())
            await SavePageAsync(index + 1, new(_host, parts.Count, [part], []));
        var samples = matches.Lists.Select(list => list with { Entries = [.. list.Entries.Take(HostMatches.SampleSize)] });
        await SavePageAsync(0, new(_host, parts.Count, [.. samples], matches.Warnings) { Salt = matches.Salt, Diff = diff });

        Task SavePageAsync(int number, MatchPage page) =>
            _chunks.SaveChunkAsync(MatchPage.GetChunkNumber(_hostIndex, number), page.Serialize(), cancellationToken);
    }

    /// <exception cref="OrchestratorClientException">The lists are missing or damaged.</exception>
    internal async Task<HostMatches> LoadAsync(CancellationToken cancellationToken)
    {
        var first = await LoadPageAsync(0, cancellationToken);
        var parts = first.LastPage == 0 ? first.Lists.ToList() : [];
        for (var number = 1; number <= Math.Min(first.LastPage, MatchPage.MaxPage); number++)
            parts.AddRange((await LoadPageAsync(number, cancellationToken)).Lists);
        var byCall = parts.ToLookup(part => part.Call);
        var lists = first.Lists.Select(list => list with { Entries = [.. byCall[list.Call].SelectMany(part => part.Entries)] });
        return new([.. lists], first.Warnings) { Salt = first.Salt };
    }

    /// <summary>Returns the salt of an earlier attempt if there is one, so that an unchanged list keeps its digest.</summary>
    internal async Task<string> GetSaltAsync(CancellationToken cancellationToken)
    {
        try
        {
            return _chunks.IsFirstAttempt ? ConnectorCallFactory.CreateNonce() : (await LoadPageAsync(0, cancellationToken)).Salt;
        }
        catch (OrchestratorClientException error) when (error.Code == ApiError.NoResult)
        {
            return ConnectorCallFactory.CreateNonce();
        }
    }

    private async Task<MatchPage> LoadPageAsync(int number, CancellationToken cancellationToken) =>
        MatchPage.Deserialize(await _chunks.LoadChunkAsync(MatchPage.GetChunkNumber(_hostIndex, number), cancellationToken))
            ?? throw new OrchestratorClientException(ApiError.DigestMismatch, "the stored list is damaged");

    private static IEnumerable<MatchList> Split(MatchList list)
    {
        var start = 0;
        var length = 0;
        foreach (var (index, entry) in list.Entries.Index())
        {
            if (length > MaxPageLength)
            {
                yield return list with { Entries = list.Entries[start..index] };
                start = index;
                length = 0;
            }

            length += entry.Name.Length + entry.Detail.Length + entry.Key.Length;
        }

        yield return list with { Entries = list.Entries[start..] };
    }
}
