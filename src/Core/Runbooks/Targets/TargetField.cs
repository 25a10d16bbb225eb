using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>
/// One field of a kind of target. The API's request and schema, validation, the list of changes, the audit log, the CLI's options and the
/// console's form all follow from it. Create it with <see cref="TargetFieldFactory{T}"/>.
/// </summary>
/// <param name="Name">The field's name in the API.</param>
/// <param name="Shape">The field's description and limits. It also determines the value's type: a string for text and choices, an
/// <see cref="int"/>, a <see cref="bool"/>, an immutable array of strings, or a sorted dictionary of strings.</param>
/// <param name="GetValue">Returns the target's value, or null if it is not set.</param>
/// <param name="WithValue">Returns a copy of the target with the value.</param>
public record TargetField<T>(string Name, ValueShape Shape, Func<T, object?> GetValue, Func<T, object, T> WithValue)
{
    public bool IsRequired { get; init; }

    /// <summary>Whether only the server sets the field. Replacing the target keeps its value.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Whether the value follows from other fields, and is therefore never reported as a change.</summary>
    public bool IsDerived { get; init; }

    /// <summary>Whether the value is the ID of a credential, which must have a value for the target's environment.</summary>
    public bool IsCredential { get; init; }

    /// <summary>Whether the audit log records the old and new value, in addition to the field's name.</summary>
    public bool IsAudited { get; init; }

    /// <summary>Whether the kind's own summary in the CLI and the console covers the field. Any other field gets a line when it is set.</summary>
    public bool IsInSummary { get; init; }

    /// <summary>The position in lists of changed fields, which audit entries store. Fields with the same value keep their order.</summary>
    public int ChangeOrder { get; init; }

    /// <summary>Returns the field's errors in a target. Each message follows the field's name.</summary>
    public Func<T, IEnumerable<string?>> Validate { get; init; } = _ => [];

    /// <summary>Returns the errors in a request's value that <see cref="WithValue"/> would hide by normalizing it.</summary>
    public Func<object, IEnumerable<string>> ValidateInput { get; init; } = _ => [];

    /// <summary>The option of <c>add</c> and <c>edit</c>, by default <c>--some-name</c> for <c>some_name</c>. Null if there is none.</summary>
    public TargetOption? Option { get; init; } = new("--" + Name.Replace('_', '-'), Shape.Description);

    /// <summary>What an edit means for runs that are already planned. Every field must have a rule.</summary>
    internal RecheckRule<T>? Recheck { get; init; }

    /// <summary>The field's name for people, such as <c>key exchange</c>.</summary>
    public string Label => Name.Replace('_', ' ');

    /// <summary>Returns whether the target has a value other than null, false or an empty collection.</summary>
    public bool IsSet(T target) => TargetValues.IsSet(GetValue(target));
}

/// <summary>The command-line option that sets a field.</summary>
/// <param name="HelpName">The placeholder for the value in the help.</param>
public sealed record TargetOption(string Name, string Description, string HelpName = "VALUE")
{
    public string? Alias { get; init; }

    /// <summary>Whether the help lists the option after the others, instead of in the order of the fields.</summary>
    public bool IsListedLast { get; init; }
}
