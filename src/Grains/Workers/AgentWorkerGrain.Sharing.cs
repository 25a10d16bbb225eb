using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Workers;

/// <summary>Sessions that wait for people need no worker: they are asked to let it go when it is wanted for something else.</summary>
internal sealed partial class AgentWorkerGrain
{
    /// <summary>A session that has not given its place up by then is passed over for the next one.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(5);

    private (AssignmentId Assignment, DateTimeOffset At) _lastAsked;

    /// <summary>
    /// Somebody was refused because the worker is full, also of sessions that wait for people: one of these is asked for its place. One at a time, so
    /// that none loses its files for nothing.
    /// </summary>
    private void AskForPlace()
    {
        var now = time.GetUtcNow();
        if (_status.Held.GetValueOrDefault(_lastAsked.Assignment) is { Waiting: true } && now < _lastAsked.At + AnswerTime) return;
        if (WorkerMachine.Unavailable(_status) is not { Rule: "full" }) return;
        var spare = WorkerMachine.Spare(_status).ToArray();
        if (spare.Length == 0) return;
        var last = Array.FindIndex(spare, p => p.Assignment == _lastAsked.Assignment);
        var next = spare[(last + 1) % spare.Length];
        _lastAsked = (next.Assignment, now);
        GiveUpPlaces([next]);
    }

    private void GiveUpPlaces(IEnumerable<SlotReservation> places)
    {
        foreach (var place in places)
            _ = Quietly(GrainFactory.GetGrain<IExecutionSession>(place.Session.Value).PlaceNeeded(_id, place.Assignment));
    }

    /// <summary>The worker wants to stop: when all its sessions wait for people, they are asked to let it go. Answers those that do.</summary>
    private async Task<ImmutableHashSet<AssignmentId>> AskToLetGo()
    {
        if (_status.Registration is not { Resumes: true } || _status.Held.Values.Any(p => !p.Waiting)) return [];
        var answers = await Task.WhenAll(_status.Held.Values.OrderBy(p => p.Session.Value).Select(LetsGo));
        return [.. answers.OfType<AssignmentId>()];
    }

    private async Task<AssignmentId?> LetsGo(SlotReservation place)
    {
        try
        {
            return await GrainFactory.GetGrain<IExecutionSession>(place.Session.Value).WorkerStops(_id, place.Assignment) ? place.Assignment : null;
        }
        catch (Exception e)
        {
            // Also a silo of the release before, which does not know the call: the worker waits, as it did then.
            LogTellFailed(e, _id);
            return null;
        }
    }
}
