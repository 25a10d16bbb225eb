using Cavra.Actors.Registries;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>The fields of a kind of target in the inventory, and the rules that follow from them.</summary>
public sealed class TargetSchema<T>
    where T : class, IInventoryTarget, IRegistryItem<T>
{
    /// <summary>The singular noun in messages, such as <c>host</c>.</summary>
    public required string Noun { get; init; }

    /// <summary>The fields, in the order in which they are applied, validated and offered as options.</summary>
    public required ImmutableArray<TargetField<T>> Fields { get; init; }

    /// <summary>Creates a target with the given name and the default of every field.</summary>
    public required Func<string, T> CreateDefault { get; init; }

    /// <summary>Returns the error in a target's name, or null.</summary>
    public required Func<string, string?> ValidateName { get; init; }

    /// <summary>Returns the errors that depend on which fields a request specifies, given the target and the request's values.</summary>
    public Func<T, IReadOnlyDictionary<string, object>, IEnumerable<(string Field, string Message)>> ValidateRequest { get; init; } = (_, _) => [];

    /// <summary>The fields that a request can contain.</summary>
    public IEnumerable<TargetField<T>> WritableFields => Fields.Where(f => !f.IsReadOnly);

    /// <summary>Creates a target from values by field name. A field without a value has its default.</summary>
    public T Create(string name, IReadOnlyDictionary<string, object> values) => Fields.Aggregate(
        CreateDefault(name), (target, field) => values.TryGetValue(field.Name, out var value) ? field.WithValue(target, value) : target);

    /// <summary>Returns the validation errors by field, or an empty sequence if the target is valid.</summary>
    public IEnumerable<(string Field, string Message)> Validate(T target)
    {
        if (ValidateName(target.Name) is { } problem)
            yield return ("name", problem);
        foreach (var field in Fields)
        {
            foreach (var message in field.Validate(target).OfType<string>())
                yield return (field.Name, message);
        }
    }

    /// <summary>Returns the names of the fields that differ between two versions of a target.</summary>
    public ImmutableArray<string> ListChangedFields(T before, T after) =>
    [
        .. Fields.Where(f => !f.IsDerived && !TargetValues.AreEqual(f.GetValue(before), f.GetValue(after)))
            .OrderBy(f => f.ChangeOrder).Select(f => f.Name),
    ];

    /// <summary>Returns the IDs of the credentials that the target refers to.</summary>
    public IEnumerable<string> ListCredentialIds(T target) => Fields.Where(f => f.IsCredential).Select(f => f.GetValue(target)).OfType<string>();

    /// <summary>Returns the replacement of a target with the values that only the server sets.</summary>
    public T KeepReadOnlyValues(T before, T replacement) => Fields.Where(f => f is { IsReadOnly: true, IsDerived: false }).Aggregate(
        replacement, (target, field) => field.GetValue(before) is { } value ? field.WithValue(target, value) : target);

    /// <summary>Returns why a run can no longer use the target, as words that follow its name, or null.</summary>
    /// <param name="current">The target in the inventory, or null if it was removed.</param>
    internal string? DescribeUnavailability(T? current, TargetEnvironment environment)
    {
        if (current is null)
            return "was removed";
        var rules = Fields.Select(field => field.Recheck).OfType<RecheckRule<T>.Availability>();
        return rules.Select(rule => rule.Describe(current, environment)).FirstOrDefault(reason => reason is not null);
    }

    /// <summary>Returns the first difference from a plan's copy of the target that stops a step, or null.</summary>
    internal string? DescribeEdit(object planned, T current)
    {
        foreach (var field in Fields)
        {
            if (field.Recheck is RecheckRule<T>.Pinned rule && rule.Describe(field, planned, current) is { } difference)
                return difference;
        }

        return null;
    }
}
