namespace Cavra.Actors.Simulation;

/// <summary>
/// A deliberate bug, stored as a unified diff whose first line describes what it breaks. Hunks are located by their text instead of line
/// numbers, so the patch applies as long as those lines exist.
/// </summary>
internal sealed class MutationPatch
{
    private readonly List<(string Path, List<PatchHunk> Hunks)> _files = [];

    private MutationPatch(string name, string description) => (Name, Description) = (name, description);

    public string Name { get; }

    /// <summary>A one-line description of what the mutation breaks.</summary>
    public string Description { get; }

    /// <summary>The paths of the changed files, relative to the repository root.</summary>
    public IEnumerable<string> Paths => _files.Select(f => f.Path);

    /// <summary>Loads all patches in a directory, ordered by name.</summary>
    public static IReadOnlyList<MutationPatch> LoadAll(string directory) =>
        [
            .. Directory
                .EnumerateFiles(directory, "*.patch")
                .Order(StringComparer.Ordinal)
                .Select(f => Parse(Path.GetFileNameWithoutExtension(f), File.ReadAllText(f))),
        ];

    public static MutationPatch Parse(string name, string text)
    {
        var lines = text.TrimEnd('\n').Split('\n');
        var mutation = new MutationPatch(name, lines[0].Trim());
        if (mutation.Description.Length == 0 || mutation.Description.StartsWith("---", StringComparison.Ordinal))
            throw new FormatException($"{name}: the first line says what it breaks");
        foreach (var line in lines.Skip(1))
            mutation.ParseLine(line);
        if (mutation._files.Count == 0 || mutation._files.Any(f => f.Hunks.Count == 0))
            throw new FormatException($"{name}: a file without a change");
        return mutation;
    }

    /// <summary>Returns the mutated text of each file, by path. Throws if a hunk's context is missing or occurs more than once.</summary>
    public IReadOnlyDictionary<string, string> ApplyToFiles(Func<string, string> readFile)
    {
        var changed = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (path, hunks) in _files)
        {
            var lines = readFile(path).Split('\n').ToList();
            foreach (var hunk in hunks)
            {
                var index = FindHunkPosition(lines, hunk.Before, path);
                lines.RemoveRange(index, hunk.Before.Count);
                lines.InsertRange(index, hunk.After);
            }

            changed[path] = string.Join('\n', lines);
        }

        return changed;
    }

    private int FindHunkPosition(List<string> lines, List<string> hunkLines, string path)
    {
        var found = -1;
        for (var index = 0; index + hunkLines.Count <= lines.Count; index++)
        {
            if (!lines.Skip(index).Take(hunkLines.Count).SequenceEqual(hunkLines, StringComparer.Ordinal)) continue;
            if (found >= 0) throw new MutationException($"mutation {Name}: its place is in {path} twice; give it more lines around");
            found = index;
        }

        return found >= 0
            ? found
            : throw new MutationException(
                $"mutation {Name} does not apply to {path} any more: '{hunkLines.FirstOrDefault(l => !lines.Contains(l)) ?? hunkLines[0]}' is not there. Make it anew from the code as it is now."
            );
    }

    private void ParseLine(string line)
    {
        if (line.StartsWith("--- ", StringComparison.Ordinal)) return;
        if (line.StartsWith("+++ b/", StringComparison.Ordinal)) _files.Add((line[6..].Trim(), []));
        else if (line.StartsWith("@@", StringComparison.Ordinal)) _files[^1].Hunks.Add(new());
        else if (_files.Count > 0) _files[^1].Hunks[^1].AddDiffLine(line, Name);
    }

    private sealed class PatchHunk
    {
        public List<string> Before { get; } = [];

        public List<string> After { get; } = [];

        public void AddDiffLine(string line, string name)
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
