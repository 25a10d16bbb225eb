using Cavra.Actors.Hosts.Calls;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Scripts.Ssh;

/// <summary>
/// Builds the shell code that streams a step's files from standard input into <c>$cavra_files</c>. It asks for each file first, because a
/// shell or <c>head</c> that reads ahead would swallow content that arrived early.
/// </summary>
/// <remarks>SSH certificates cover this text, so changing it requires a new <c>FormatLevel</c>.</remarks>
internal static class FileReceiveScript
{
    /// <summary>Returns null if there are no files.</summary>
    /// <param name="checksHashes">Whether the host does not trust the worker, as with a certificate.</param>
    public static string? Build(ImmutableArray<InputFile> files, CommandOutputMarkers marks, bool checksHashes) =>
        files.IsEmpty ? null : string.Concat(files.Select(file => Build(file, marks, checksHashes)));

    private static string Build(InputFile file, CommandOutputMarkers marks, bool checksHash)
    {
        if (file.IsPiped)
            return PipedInputScript.Build(file, marks, checksHash);
        var name = file.Path[InputFile.Folder.Length..];
        var path = $"\"$cavra_files{name}\"";
        var size = file.Size.ToString(CultureInfo.InvariantCulture);
        // On BSD, head refuses a count of 0.
        var reader = file.Size == 0 ? "true" : $"head -c {size}";
        var script = $"""
            printf '%s\n' {RemoteScriptBuilder.QuoteForShell(marks.FileRequest)}
            mkdir -p "$cavra_files{name[..name.LastIndexOf('/')]}" && {reader} >{path} && [ $(wc -c <{path}) -eq {size} ] || cavra_lack

            """;
        var check = $"case $(sha256sum <{path} || shasum -a 256 <{path}) in {file.Sha256}*) ;; *) cavra_lack ;; esac\n";
        return checksHash ? script + check : script;
    }
}
