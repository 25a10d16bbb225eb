using Cavra.Actors.Domain.Workers;
using Cavra.Actors.Identity;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Grains.Workers;

/// <summary>
/// Slot reclamation. A session that is waiting for a person needs no worker, so it is asked to release its slot when other work needs it.
/// </summary>
internal sealed partial class AgentWorkerGrain
{
    /// <summary>If a session has not released its slot within this time, the next session is asked.</summary>
    private static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(5);

    private (AssignmentId Assignment, DateTimeOffset At) _lastAsked;

    /// <summary>
    /// Asks one session that is waiting for a person to release its slot, after a request was refused because the worker is full. Only one
    /// is asked at a time, so that no session loses its files unnecessarily.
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

    /// <summary>
    /// Asks a stopping worker's sessions to release it, provided that all of them are waiting for a person. Returns the assignments that
    /// were released.
    /// </summary>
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
            // This also happens when a silo of the previous release does not know the method. The worker then waits for the session, as it
            // did in that release.
            LogTellFailed(e, _id);
            return null;
        }
    }
}
