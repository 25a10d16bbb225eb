namespace Cavra.Actors.Cli.Wrap.Clouds;

/// <summary>The arguments of a cloud's program, without the options that only select the cloud.</summary>
internal sealed class CloudArguments(IEnumerable<string> words)
{
    internal List<string> Words { get; } = [.. words];

    /// <summary>Returns the value of the last of these options, or null.</summary>
    /// <exception cref="CliFailureException">The value is missing or empty.</exception>
    internal string? Find(params string[] names)
    {
        var index = FindIndex(names);
        if (index < 0)
            return null;
        var parts = Words[index].Split('=', 2);
        var value = parts.ElementAtOrDefault(1) ?? Words.ElementAtOrDefault(index + 1);

        // An empty value usually comes from an unset variable.
        return string.IsNullOrEmpty(value) ? throw new CliFailureException($"{parts[0]} has no value, so nothing was sent.") : value;
    }

    internal void Remove(params string[] names)
    {
        while (FindIndex(names) is >= 0 and var index)
            Words.RemoveRange(index, Words[index].Contains('=', StringComparison.Ordinal) ? 1 : Math.Min(2, Words.Count - index));
    }

    private int FindIndex(string[] names) => Words.TakeWhile(word => word != "--").ToList().FindLastIndex(word => names.Contains(word.Split('=')[0]));
}
