using static Cavra.Actors.Simulation.Model.Objection;

namespace Cavra.Actors.Simulation.Model;

/// <summary>Rules for groups of steps that run host by host and continue without failed hosts until the failure limit is reached.</summary>
internal static partial class SessionRules
{
    /// <summary>
    /// Applies a group's failure rules: continue with the next host and, after the last host, apply the failed step's failure setting.
    /// </summary>
    private static ModelSession InGroup(ModelSession s, ModelEvent e)
    {
        if (s.Owes is { Kind: "failure", Reason: "step_failed", IsLate: false } && e.Type != "execution.step.retrying" && GoesOn(s, s.Owes.Step))
        {
            HasNoRetryLeft(s, s.Owes.Step);
            s = s with { Owes = Debt.Forward };
        }

        return s.Owes.Kind == "forward" && LeftBehind(s) is { } failed
            ? s with { Owes = new("failure", failed, "step_failed") { IsLate = true } }
            : s;
    }

    private static ModelSession Skipped(ModelSession s, ModelEvent e)
    {
        s = Holds(s, e);
        Pays(s, e, "forward");
        UnlessSame(e.Step, s.Next, "the step passed over");
        Unless(HasNoHost(s, s.Next), "a step passed over that has a host");
        return s.With(s.Next, t => t with { State = "skipped" }) with { Cursor = s.Next + 1, Owes = s.Owes };
    }

    private static ImmutableHashSet<string> Lost(ModelSession s, string group) =>
        [.. s.Plan.Steps.Where(f => f.Group == group && s.StepAt(f.Number).State == "failed").SelectMany(f => f.DoneFor)];

    private static bool GoesOn(ModelSession s, int step) =>
        s.Plan.Steps[step - 1] is { Group: { } group } facts && Lost(s, group).Count < facts.StopAfter;

    private static bool HasNoHost(ModelSession s, int step) =>
        s.Plan.Steps[step - 1] is { Group: { } group } facts && Lost(s, group).IsSupersetOf(facts.DoneFor);

    /// <summary>
    /// Returns the first failed step of the group that just finished, or null if there is none or a user resumed the session after the
    /// group.
    /// </summary>
    private static int? LeftBehind(ModelSession s)
    {
        var next = s.Next;
        if (next == 1 || s.ResumedAt == next || s.Plan.Steps[next - 2].Group is not { } group) return null;
        if (next <= s.Steps.Length && s.Plan.Steps[next - 1].Group == group) return null;
        return s.Plan.Steps.FirstOrDefault(f => f.Group == group && s.StepAt(f.Number).State == "failed")?.Number;
    }

    /// <summary>Returns the group that the session is in or has just left. A retry repeats that group's steps for the failed hosts.</summary>
    private static string? GroupNear(ModelSession s)
    {
        var at = Math.Min(s.Cursor, s.Steps.Length);
        return s.Plan.Steps[at > 1 && s.StepAt(at).Ahead ? at - 2 : at - 1].Group;
    }

    private static void HasNoRetryLeft(ModelSession s, int number)
    {
        var step = s.StepAt(number);
        var again = step.AutomaticRetries < s.Plan.Steps[number - 1].MaxRetries
            && step.Reason is "exit_code" or "timeout" or "expectation_failed" or "credential_error" or "sandbox_error";
        Unless(!again || step.AutomaticRetries >= s.Plan.Steps[number - 1].MaxRetries, $"step {number} has a retry left");
    }
}
