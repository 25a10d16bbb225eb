using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Guards;

/// <summary>Reversing a change to access is one too, because other changes may have come to depend on it.</summary>
internal static class UndoGuard
{
    /// <summary>Returns the guard that a part of an undo needs, or null. The planner replaces one that cannot work with a warning.</summary>
    public static PlannedGuard? ForPart(UndoPart part)
    {
        var guards = part.Steps.Select(step => step.Guard).OfType<PlannedGuard>().ToList();
        if (guards.Count == 0)
            return null;
        return new(guards.Max(guard => guard.TimeoutSeconds))
        {
            Activation = AccessFiles.FindActivation([.. part.Steps.SelectMany(step => step.HostChange?.Items ?? [])], areAllPerformed: false),
            IsOptional = guards.TrueForAll(guard => guard.IsOptional),
        };
    }
}
