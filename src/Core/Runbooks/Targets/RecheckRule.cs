using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Defines how editing a field affects a planned run. Create it with <see cref="RecheckRules{T, TPlanned}"/>.</summary>
internal abstract record RecheckRule<T>
{
    /// <summary>The field decides whether runs in an environment can use the target at all.</summary>
    /// <param name="Describe">Returns the reason for a refusal, as a phrase that follows the target's name, or null.</param>
    internal sealed record Availability(Func<T, TargetEnvironment, string?> Describe) : RecheckRule<T>;

    /// <summary>The plan has a copy of the field, which its approvals cover.</summary>
    /// <param name="Describe">Given the plan's copy of the target, returns a difference that stops the step, or null.</param>
    internal sealed record Pinned(Func<TargetField<T>, object, T, string?> Describe) : RecheckRule<T>;

    /// <summary>An edit never stops a step.</summary>
    internal sealed record Exempt(string Reason) : RecheckRule<T>;
}

/// <summary>Creates the rules that compare a target in the inventory with a plan's copy of it.</summary>
internal static class RecheckRules<T, TPlanned>
{
    /// <summary>Any difference stops the step.</summary>
    /// <param name="isUsed">Returns whether the step uses the field. By default, it does.</param>
    public static RecheckRule<T> MustMatch(Func<TPlanned, object?> getPlanned, Func<TPlanned, bool>? isUsed = null) =>
        new RecheckRule<T>.Pinned((field, copy, current) =>
        {
            var planned = (TPlanned)copy;
            if (isUsed?.Invoke(planned) == false)
                return null;
            return DescribeDifference(field.Label, getPlanned(planned), field.GetValue(current));
        });

    /// <summary>Only some differences stop the step.</summary>
    /// <param name="describe">Returns a phrase that starts with the field's name, or null if the step can run.</param>
    public static RecheckRule<T> Compare(Func<TPlanned, T, string?> describe) =>
        new RecheckRule<T>.Pinned((_, copy, current) => describe((TPlanned)copy, current));

    public static RecheckRule<T> Ignore(string reason) => new RecheckRule<T>.Exempt(reason);

    public static string? DescribeDifference(string label, object? planned, object? current)
    {
        if (TargetValues.AreEqual(planned, current))
            return null;
        return current switch
        {
            true => $"{label} was turned on",
            false => $"{label} was turned off",
            _ => $"{label} changed from {planned ?? "none"} to {current ?? "none"}",
        };
    }
}
