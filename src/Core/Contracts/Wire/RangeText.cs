namespace Cavra.Actors.Wire;

/// <summary>Formats long lists of names or numbers compactly and without omissions, such as <c>web-1 to web-1000, db-1</c>.</summary>
public static class RangeText
{
    private const int Fewest = 5;

    /// <summary>Joins the names with commas, collapsing consecutively numbered names into ranges.</summary>
    public static string Of(IEnumerable<string> names)
    {
        var all = names.ToList();
        var parts = new List<string>();
        for (var at = 0; at < all.Count;)
        {
            var end = at + 1;
            while (end < all.Count && Follows(all[end - 1], all[end]))
                end++;
            if (end - at < Fewest) parts.AddRange(all[at..end]);
            else parts.Add($"{all[at]} to {all[end - 1]}");
            at = end;
        }

        return string.Join(", ", parts);
    }

    /// <summary>Joins the numbers with commas, collapsing consecutive numbers into ranges.</summary>
    public static string Of(IEnumerable<int> numbers) => Of(numbers.Select(n => n.ToString(CultureInfo.InvariantCulture)));

    private static bool Follows(string name, string next)
    {
        var ((start, number, end), (nextStart, nextNumber, nextEnd)) = (Parts(name), Parts(next));
        return start == nextStart && end == nextEnd && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var n)
            && (n + 1).ToString(new string('0', number.Length), CultureInfo.InvariantCulture) == nextNumber;
    }

    /// <summary>Splits a name into its last sequence of digits and the text before and after it.</summary>
    private static (string Start, string Number, string End) Parts(string name)
    {
        var end = name.Length;
        while (end > 0 && !char.IsAsciiDigit(name[end - 1])) end--;
        var start = end;
        while (start > 0 && char.IsAsciiDigit(name[start - 1])) start--;
        return (name[..start], name[start..end], name[end..]);
    }
}
