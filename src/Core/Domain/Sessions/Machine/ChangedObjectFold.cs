using Cavra.Actors.Domain.Sessions.Events;
using Cavra.Actors.Domain.Sessions.Undo;
using Cavra.Actors.Runbooks.Kubernetes;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>Keeps the Kubernetes objects that each step has changed, so that an undo can tell which other changes concern it.</summary>
internal static class ChangedObjectFold
{
    private const int MaxObjects = 1000;

    public static Session Apply(Session session, StepKubernetesRequest e)
    {
        session = session with { Run = session.Run! with { LastStreamSeq = e.StreamSeq } };
        var request = e.Request;
        if (e.IsRollback || request.StatusCode is null or (>= 400 and < 500))
            return session;

        // The text is the one with which a worker names a saved object.
        var name = $"{request.Resource}/{request.Name}{(request.Namespace is null ? "" : " in namespace " + request.Namespace)}";
        var isKnown = request.Name?.Contains('*', StringComparison.Ordinal) == false;
        return session.WithStep(e.Step!.Value, step => step with
        {
            ChangedObjects = isKnown && step.ChangedObjects is { Count: < MaxObjects } known ? known.Add(name) : null,
        });
    }

    /// <summary>Returns the objects that both changes have touched, or null if that is unknown.</summary>
    public static ImmutableSortedSet<string>? FindShared(RunChange first, RunChange second) =>
        List(first) is { } some && List(second) is { } others ? some.Intersect(others) : null;

    // A lost worker has not reported its last response.
    private static ImmutableSortedSet<string>? List(RunChange change) =>
        KubeStepRules.RecordsChangedObjects(change.Step) && change.Progress is { Outcome: not StepOutcome.Unknown, ActedBefore: false }
            ? change.Progress.ChangedObjects
            : null;
}
