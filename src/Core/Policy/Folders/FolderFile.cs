using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Policy.Folders;

/// <summary>A text file of a step's folder.</summary>
/// <param name="Content">The file, or its start if <paramref name="IsCut"/> is set.</param>
/// <param name="IsCut">Whether the rest is binary, or too long to analyze.</param>
internal sealed record FolderFile(string Path, byte[] Content, bool IsExecutable, bool IsCut = false)
{
    private const int MaxShebangBytes = 256;

    public string Name => Path[(Path.LastIndexOf('/') + 1)..];

    public string Extension => System.IO.Path.GetExtension(Path);

    public ShebangInterpreter? Shebang =>
        ShebangInterpreter.FromScript(Encoding.UTF8.GetString(Content, 0, Math.Min(Content.Length, MaxShebangBytes)));

    /// <summary>A shell runs an executable file without a shebang itself. One with another extension is data that has the wrong mode.</summary>
    public bool IsShellScript => Shebang?.IsShell ?? (Extension is ".sh" or ".bash" || (IsExecutable && Extension == ""));

    public bool IsScript => IsShellScript || Shebang is not null || Extension is ".py" or ".pl" or ".rb" or ".js" or ".php";

    public string ReadText() => Encoding.UTF8.GetString(Content);
}
