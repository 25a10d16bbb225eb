namespace Cavra.Actors.Wire;

/// <summary>Long lists of names and numbers for people: <c>web-1 to web-1000, db-1</c>. Nothing is left out.</summary>
public static class RangeText
{
    private const int Fewest = 5;

    /// <summary>The list, with names that count on from one to the next as a range.</summary>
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

    /// <summary>The numbers, in the same way.</summary>
    public static string Of(IEnumerable<int> numbers) => Of(numbers.Select(n => n.ToString(CultureInfo.InvariantCulture)));

    private static bool Follows(string name, string next)
    {
        var ((start, number, end), (nextStart, nextNumber, nextEnd)) = (Parts(name), Parts(next));
        return start == nextStart && end == nextEnd && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var n)
            && (n + 1).ToString(new string('0', number.Length), CultureInfo.InvariantCulture) == nextNumber;
    }

    /// <summary>A name around its last number.</summary>
    private static (string Start, string Number, string End) Parts(string name)
    {
        var end = name.Length;
        while (end > 0 && !char.IsAsciiDigit(name[end - 1])) end--;
        var start = end;
        while (start > 0 && char.IsAsciiDigit(name[start - 1])) start--;
        return (name[..start], name[start..end], name[end..]);
    }
}
