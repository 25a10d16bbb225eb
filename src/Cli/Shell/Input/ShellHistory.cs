using Cavra.Actors.Cli.Kubernetes.Typed;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Redaction;

namespace Cavra.Actors.Cli.Shell.Input;

/// <summary>The typed lines. Those without secrets are also saved, in a file that only the user can read.</summary>
internal sealed class ShellHistory
{
    private const int MaxEntries = 1000;

    private readonly string? _path;

    internal ShellHistory(CliContext context, string fileName)
    {
        if (!context.CanPrompt || new ContextStore(context).FilePath is not { } contexts)
            return;
        _path = Path.Combine(Path.GetDirectoryName(contexts)!, fileName);
        UseFile(path => Entries.AddRange(ReadLines(path)));
    }

    internal List<string> Entries { get; } = [];

    internal void Add(string text)
    {
        if (Entries.LastOrDefault() == text)
            return;
        Entries.Add(text);
        if (text.Contains('\n', StringComparison.Ordinal) || CommandSecretFinding.FindFirstSecret(text, RedactionRules.BuiltIn) is not null
            || KubeCommandPreparer.IsAboutSecret(ClusterShell.ExpandAlias(text)) || HelmSecretMover.MayHaveSecret(text))
            return;
        UseFile(path =>
        {
            PrivateFile.CreateFolder(Path.GetDirectoryName(path)!);
            PrivateFile.WriteAtomically(path, string.Join('\n', [.. ReadLines(path), text, ""]));
        });
    }

    private static IEnumerable<string> ReadLines(string path) => File.Exists(path) ? File.ReadLines(path).TakeLast(MaxEntries - 1) : [];

    private void UseFile(Action<string> action)
    {
        try
        {
            if (_path is not null) action(_path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // A full or read-only disk must not stop the work on an incident.
        }
    }
}
