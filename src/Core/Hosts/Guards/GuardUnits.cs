using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Guards;

internal static class GuardUnits
{
    /// <summary>Returns whether hosts are waiting to confirm several changes while the step runs.</summary>
    public static bool Contain(IEnumerable<PlannedStep> plan, int number) =>
        plan.Any(step => step.Guard?.Unit is var (first, last, _) && first < number && number <= last);
}
