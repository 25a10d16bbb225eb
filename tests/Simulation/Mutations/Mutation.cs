namespace Cavra.Actors.Simulation;

/// <summary>
/// A deliberate bug, stored as a unified diff whose first line describes what it breaks. Hunks are located by their text instead of line
/// numbers, so the patch applies as long as those lines exist.
/// </summary>
internal sealed class Mutation
{
    private readonly List<(string Path, List<Hunk> Hunks)> _files = [];

    private Mutation(string name, string breaks) => (Name, Breaks) = (name, breaks);

    public string Name { get; }

    /// <summary>A one-line description of what the mutation breaks.</summary>
    public string Breaks { get; }

    /// <summary>The paths of the changed files, relative to the repository root.</summary>
    public IEnumerable<string> Paths => _files.Select(f => f.Path);

    /// <summary>Loads all patches in a directory, ordered by name.</summary>
    public static IReadOnlyList<Mutation> All(string directory) =>
        [
            .. Directory
                .EnumerateFiles(directory, "*.patch")
                .Order(StringComparer.Ordinal)
                .Select(f => Parse(Path.GetFileNameWithoutExtension(f), File.ReadAllText(f))),
        ];

    public static Mutation Parse(string name, string text)
    {
        var lines = text.TrimEnd('\n').Split('\n');
        var mutation = new Mutation(name, lines[0].Trim());
        if (mutation.Breaks.Length == 0 || mutation.Breaks.StartsWith("---", StringComparison.Ordinal))
            throw new FormatException($"{name}: the first line says what it breaks");
        foreach (var line in lines.Skip(1))
            mutation.Take(line);
        if (mutation._files.Count == 0 || mutation._files.Any(f => f.Hunks.Count == 0))
            throw new FormatException($"{name}: a file without a change");
        return mutation;
    }

    /// <summary>Returns the mutated text of each file, by path. Throws if a hunk's context is missing or occurs more than once.</summary>
    public IReadOnlyDictionary<string, string> Apply(Func<string, string> read)
    {
        var changed = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (path, hunks) in _files)
        {
            var lines = read(path).Split('\n').ToList();
            foreach (var hunk in hunks)
            {
                var at = Find(lines, hunk.Before, path);
                lines.RemoveRange(at, hunk.Before.Count);
                lines.InsertRange(at, hunk.After);
            }

            changed[path] = string.Join('\n', lines);
        }

        return changed;
    }

    private int Find(List<string> lines, List<string> wanted, string path)
    {
        var found = -1;
        for (var at = 0; at + wanted.Count <= lines.Count; at++)
        {
            if (!lines.Skip(at).Take(wanted.Count).SequenceEqual(wanted, StringComparer.Ordinal)) continue;
            if (found >= 0) throw new MutationException($"mutation {Name}: its place is in {path} twice; give it more lines around");
            found = at;
        }

        return found >= 0
            ? found
            : throw new MutationException(
                $"mutation {Name} does not apply to {path} any more: '{wanted.FirstOrDefault(l => !lines.Contains(l)) ?? wanted[0]}' is not there. Make it anew from the code as it is now."
            );
    }

    private void Take(string line)
    {
        if (line.StartsWith("--- ", StringComparison.Ordinal)) return;
        if (line.StartsWith("+++ b/", StringComparison.Ordinal)) _files.Add((line[6..].Trim(), []));
        else if (line.StartsWith("@@", StringComparison.Ordinal)) _files[^1].Hunks.Add(new());
        else if (_files.Count > 0) _files[^1].Hunks[^1].Take(line, Name);
    }

    private sealed class Hunk
    {
        public List<string> Before { get; } = [];

        public List<string> After { get; } = [];

        public void Take(string line, string name)
        {
            var (kind, text) = line.Length == 0 ? (' ', "") : (line[0], line[1..]);
            if (kind is ' ' or '-') Before.Add(text);
            if (kind is ' ' or '+') After.Add(text);
            if (kind is not (' ' or '-' or '+')) throw new FormatException($"{name}: '{line}' is no line of a diff");
        }
    }
}

/// <summary>Thrown when a mutation no longer applies to the source code.</summary>
internal sealed class MutationException(string message) : Exception(message);
