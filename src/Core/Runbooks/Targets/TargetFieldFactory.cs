using Cavra.Actors.Credentials;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;
using Cavra.Actors.Targets;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Creates the fields of a kind of target from typed accessors.</summary>
internal static class TargetFieldFactory<T>
    where T : IInventoryTarget
{
    /// <summary>Creates a string field whose content is checked only by its own validation.</summary>
    public static TargetField<T> CreateText(string name, string description, int maxLength, Func<T, string?> get, Func<T, string, T> set) =>
        Create(name, new TextShape(description, maxLength, AllowEmpty: true), target => get(target), set);

    /// <summary>Creates a string field that cannot be empty, contain control characters, or start or end with whitespace.</summary>
    public static TargetField<T> CreateName(string name, string description, int maxLength, Func<T, string?> get, Func<T, string, T> set) =>
        Create(name, new TextShape(description, maxLength), target => get(target), set);

    public static TargetField<T> CreateFlag(string name, string description, Func<T, bool> get, Func<T, bool, T> set) =>
        Create(name, new BooleanShape(description), target => get(target), set);

    public static TargetField<T> CreateInteger(string name, string description, int min, int max, Func<T, int?> get, Func<T, int, T> set) =>
        Create(name, new IntegerShape(description, min, max), target => get(target), set) with
        {
            Validate = target => get(target) < min || get(target) > max ? [$"must be an integer from {min} to {max}"] : [],
        };

    public static TargetField<T> CreateChoice<TEnum>(string name, string description, Func<T, TEnum> get, Func<T, TEnum, T> set)
        where TEnum : struct, Enum => Create<string>(
        name,
        new ChoiceShape(description, WireNames<TEnum>.All.Split(", ")),
        target => WireNames<TEnum>.GetName(get(target)),
        (target, choice) => set(target, WireNames<TEnum>.Parse(choice)));

    public static TargetField<T> CreateList(
        string name, string description, int maxItems, int maxLength, Func<T, ImmutableArray<string>> get, Func<T, ImmutableArray<string>, T> set) =>
        Create(name, new ListShape(description, new TextShape("", maxLength), 0, maxItems), target => get(target), set);

    /// <summary>Creates a field that holds the ID of a credential.</summary>
    /// <param name="allowsEmpty">Whether an empty string is reported as an invalid ID instead of as an invalid name.</param>
    public static TargetField<T> CreateCredential(
        string name, string description, Func<T, string?> get, Func<T, string, T> set, bool allowsEmpty = true) =>
        Create(name, new TextShape(description, Credential.MaxIdLength, AllowEmpty: allowsEmpty), target => get(target), set) with
        {
            IsCredential = true,
            Validate = target => [ValidateCredentialId(get(target))],
        };

    /// <summary>Creates the <c>environment</c> field, which every kind has.</summary>
    public static TargetField<T> CreateEnvironment(string noun, string optionDescription, Func<T, TargetEnvironment, T> set) =>
        CreateChoice("environment", $"The {noun}'s environment. Only runs in this environment can use the {noun}", t => t.Environment, set) with
        {
            IsRequired = true,
            IsInSummary = true,
            Recheck = new RecheckRule<T>.Availability(DescribeMove),
            Option = new("--environment", optionDescription) { Alias = "-e" },
        };

    /// <summary>Creates the <c>network_segment</c> field, which every kind has.</summary>
    public static TargetField<T> CreateSegment(string noun, Func<T, string, T> set) =>
        CreateName("network_segment", $"The network segment of the workers that can reach the {noun}", 128, t => t.NetworkSegment, set) with
        {
            IsAudited = true,
            ChangeOrder = 3,
            Validate = target => [target.NetworkSegment == WorkerRequirements.AnySegment ? "must name a segment, or be left out" : null],
            Recheck = new RecheckRule<T>.Exempt("A run keeps the segment that it was planned for."),
            Option = new("--segment", $"Network segment of the workers that can reach the {noun} (default: try the workers)", "NAME")
            {
                IsListedLast = true,
            },
        };

    /// <summary>Creates the <c>labels</c> field, which every kind has.</summary>
    /// <param name="validateLabel">Returns the error of one key and value, or null.</param>
    public static TargetField<T> CreateLabels(
        string description,
        string optionDescription,
        int maxValueLength,
        Func<string, string, string?> validateLabel,
        Func<T, ImmutableSortedDictionary<string, string>, T> set)
    {
        var key = new TextShape("", TargetLabels.MaxKeyLength);
        var shape = new DictionaryShape(description, new TextShape("", maxValueLength), TargetLabels.MaxCount, key);
        return Create(TargetLabels.FieldName, shape, target => target.Labels, set) with
        {
            IsInSummary = true,
            Validate = target => TargetLabels.ValidateAll(target.Labels, validateLabel),
            Recheck = new RecheckRule<T>.Exempt("The policy's requirements are evaluated again with the current labels."),
            Option = new("--label", optionDescription, "KEY=VALUE") { Alias = "-l" },
        };
    }

    /// <summary>Creates a field that responses contain but requests do not accept.</summary>
    public static TargetField<T> CreateReadOnly<TValue>(string name, Func<T, object?> get, Func<T, TValue, T> set) =>
        Create(name, new AnyValueShape(""), get, set) with { IsReadOnly = true, IsInSummary = true, Option = null };

    /// <summary>Creates a read-only field whose value follows from other fields.</summary>
    public static TargetField<T> CreateDerived(string name, Func<T, object?> get) => CreateReadOnly<object>(name, get, (target, _) => target) with
    {
        IsDerived = true,
        Recheck = new RecheckRule<T>.Exempt("The fields that it follows from are compared."),
    };

    public static string? ValidateCredentialId(string? id) => id is null || Credential.IsValidId(id) ? null : "must be a credential ID";

    private static string? DescribeMove(T target, TargetEnvironment planned) =>
        target.Environment == planned ? null : $"moved from {planned.ToWireName()} to {target.Environment.ToWireName()}";

    private static TargetField<T> Create<TValue>(string name, ValueShape shape, Func<T, object?> get, Func<T, TValue, T> set) =>
        new(name, shape, get, (target, value) => set(target, (TValue)value));
}
