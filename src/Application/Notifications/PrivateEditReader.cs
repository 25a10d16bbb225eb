using System.Collections.Concurrent;
using Cavra.Actors.Domain.Sessions.Machine;
using Cavra.Actors.Domain.Sessions.Views;
using Cavra.Actors.Identity;
using Cavra.Actors.Queries;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Application.Notifications;

/// <summary>Lists the steps of a run that may write to private files, so that notifications can leave out their text.</summary>
public sealed class PrivateEditReader(ISessionReader reader)
{
    private const int MaxCachedRequests = 1000;
    private const int MaxUndoneRuns = 50;

    /// <summary>A request's message is rendered again whenever its run advances, and loading a run replays its events.</summary>
    private readonly ConcurrentDictionary<(SessionId, ApprovalId), ImmutableHashSet<int>> _requests = new();

    /// <summary>Returns the numbers of the steps. If the run's events are archived, nothing is known, and it returns null.</summary>
    public async Task<ImmutableHashSet<int>?> ListStepsAsync(TenantId tenant, SessionId id, ApprovalId? approval, CancellationToken cancellationToken)
    {
        if (approval is { } known && _requests.TryGetValue((id, known), out var cached)) return cached;
        if (await LoadAsync(tenant, id, cancellationToken) is not { } run) return null;
        var steps = PrivateEditFinder.ListSteps(run).ToImmutableHashSet();
        if (await UndoesPrivateEditAsync(run, cancellationToken)) steps = [.. run.Plan.Steps.Select(step => step.Number)];
        if (_requests.Count >= MaxCachedRequests) _requests.Clear();
        if (approval is { } request) _requests[(id, request)] = steps;
        return steps;
    }

    /// <summary>An undo quotes the runs that it reverses.</summary>
    private async Task<bool> UndoesPrivateEditAsync(Session run, CancellationToken cancellationToken)
    {
        var undone = run.Plan.Steps.SelectMany(step => UndoneSteps.ListForStep(step)).Select(part => part.Run).ToHashSet();
        if (undone.Count > MaxUndoneRuns) return true;
        foreach (var id in undone)
        {
            var original = await LoadAsync(run.Tenant, id, cancellationToken);
            if (original is null || PrivateEditFinder.ListSteps(original).Any()) return true;
        }

        return false;
    }

    private async Task<Session?> LoadAsync(TenantId tenant, SessionId id, CancellationToken cancellationToken) =>
        ((SessionSnapshot?)await reader.LoadSnapshotAsync(tenant, id, null, cancellationToken))?.Session;
}
