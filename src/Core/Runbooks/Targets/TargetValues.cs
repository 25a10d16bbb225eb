namespace Cavra.Actors.Runbooks.Targets;

/// <summary>Compares and formats the values of <see cref="TargetField{T}"/>.</summary>
public static class TargetValues
{
    public static bool IsSet(object? value) => value switch
    {
        null or false => false,
        ImmutableArray<string> items => !items.IsEmpty,
        ImmutableSortedDictionary<string, string> entries => !entries.IsEmpty,
        _ => true,
    };

    /// <summary>Compares collections by content, which record equality does not.</summary>
    public static bool AreEqual(object? left, object? right) => (left, right) switch
    {
        (ImmutableArray<string> first, ImmutableArray<string> second) => first.SequenceEqual(second),
        (ImmutableSortedDictionary<string, string> first, ImmutableSortedDictionary<string, string> second) => first.SequenceEqual(second),
        _ => Equals(left, right),
    };

    public static string Format(object? value) => value switch
    {
        bool flag => flag ? "true" : "false",
        ImmutableArray<string> items => string.Join(", ", items),
        ImmutableSortedDictionary<string, string> entries => string.Join(", ", entries.Select(entry => $"{entry.Key}={entry.Value}")),
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };
}
