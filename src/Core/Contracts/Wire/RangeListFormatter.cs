namespace Cavra.Actors.Wire;

/// <summary>Formats long lists of names or numbers compactly and without omissions, such as <c>web-1 to web-1000, db-1</c>.</summary>
public static class RangeListFormatter
{
    private const int MinRangeLength = 5;

    /// <summary>Joins the names with commas, collapsing consecutively numbered names into ranges.</summary>
    public static string FormatNames(IEnumerable<string> names)
    {
        var items = names.ToList();
        var parts = new List<string>();
        for (var start = 0; start < items.Count;)
        {
            var end = start + 1;
            while (end < items.Count && AreConsecutive(items[end - 1], items[end]))
                end++;
            if (end - start < MinRangeLength) parts.AddRange(items[start..end]);
            else parts.Add($"{items[start]} to {items[end - 1]}");
            start = end;
        }

        return string.Join(", ", parts);
    }

    /// <summary>Joins the numbers with commas, collapsing consecutive numbers into ranges.</summary>
    public static string FormatNumbers(IEnumerable<int> numbers) => FormatNames(numbers.Select(n => n.ToString(CultureInfo.InvariantCulture)));

    private static bool AreConsecutive(string name, string next)
    {
        var ((prefix, number, suffix), (nextPrefix, nextNumber, nextSuffix)) = (SplitAtLastNumber(name), SplitAtLastNumber(next));
        return prefix == nextPrefix && suffix == nextSuffix && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var n)
            && (n + 1).ToString(new string('0', number.Length), CultureInfo.InvariantCulture) == nextNumber;
    }

    /// <summary>Splits a name into its last sequence of digits and the text before and after it.</summary>
    private static (string Start, string Number, string End) SplitAtLastNumber(string name)
    {
        var end = name.Length;
        while (end > 0 && !char.IsAsciiDigit(name[end - 1])) end--;
        var start = end;
        while (start > 0 && char.IsAsciiDigit(name[start - 1])) start--;
        return (name[..start], name[start..end], name[end..]);
    }
}
