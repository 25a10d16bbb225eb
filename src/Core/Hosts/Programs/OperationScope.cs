using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Hosts.Operations;
using Cavra.Actors.Hosts.Paths;

namespace Cavra.Actors.Hosts.Programs;

/// <summary>What the rest of a command means for the operations of one call.</summary>
/// <param name="directory">The working directory, or null if it is unknown.</param>
/// <param name="account">The user of the shell, or null for the login user.</param>
internal sealed class OperationScope(string? directory, string? account, bool readsTrees)
{
    private readonly HashSet<string> _paths = new(StringComparer.Ordinal);

    public string? Directory => directory;

    /// <summary>Whether to accept the patterns, directories and containers that a host can save, but that have no diff.</summary>
    public bool ReadsTrees => readsTrees;

    /// <summary>Returns the call's standard input, or null if it is unknown.</summary>
    public Func<ContentSource?> ReadInput { get; init; } = () => null;

    /// <summary>Whether an earlier call changes a container.</summary>
    public bool FollowsContainers { get; init; }

    /// <summary>Gives a word with a wildcard or <c>~</c> its pattern as a value, if patterns are accepted.</summary>
    public HostWord Resolve(HostWord word)
    {
        if (!readsTrees || word.Pattern is not { } pattern)
            return word;
        return word with { Value = PathPatternReader.ToWord(pattern, account) };
    }

    public ProgramCall Resolve(ProgramCall call) =>
        (call with { Name = Resolve(call.Name), Arguments = [.. call.Arguments.Select(Resolve)] }).SkipBecome();

    /// <exception cref="UnsupportedShellException">The word names no certain path.</exception>
    public string ToPath(HostWord word)
    {
        if (word.Value.Dynamic || word.Text is "" or "-")
            throw new UnsupportedShellException("a path that is computed at run time");
        if (readsTrees)
        {
            _paths.Add(word.Text);
            return PathPatternReader.ToPath(word.Value, directory)
                ?? throw new UnsupportedShellException($"the path {word.Text}, which has a quoted wildcard, an unknown directory or an unclear '..'");
        }

        var isComplete = word.Text.StartsWith('/') || directory is null;
        return HostPaths.NormalizeOperand(isComplete ? word.Text : $"{directory}/{word.Text}")
            ?? throw new UnsupportedShellException($"the path {word.Text}, which is not a plain absolute path (write the full path, or set 'cwd')");
    }

    /// <summary>Returns the path of a directory to enter or a file to read, or null.</summary>
    public string? FindPath(HostWord word)
    {
        if (word.Value.Dynamic)
            return null;
        if (readsTrees && word.Text is [not '-', ..])
            return PathPatternReader.ToPath(word.Value, directory);
        return HostPaths.NormalizeOperand(word.Text);
    }

    public bool IsUsedAsPath(HostWord word) => _paths.Contains(word.Text);
}
