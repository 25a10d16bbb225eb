using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations.Guided;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Reads the values of <c>--secret</c> and <c>--secret-file</c>, which stay out of arguments and the shell's history.</summary>
internal static class SecretValueReader
{
    private static readonly string[] StandardInputPaths = ["-", "/dev/stdin", "/dev/fd/0", "/proc/self/fd/0"];

    internal static List<(string Name, string Path)> ParseFileOptions(IEnumerable<string> options) =>
    [
        .. options.Select(option => option.Split('=', 2) is [var name, [_, ..] path]
            ? (name, path)
            : throw new CliFailureException("--secret-file takes NAME=FILE.", ExitCodes.Usage)),
    ];

    internal static async Task<string> ReadFileAsync(ApiCommandContext call, string path, int maxBytes)
    {
        if (path == "-" && call.Context.CanPrompt)
            throw new CliFailureException("the terminal would show the secret. To type it without echo, use --secret NAME.", ExitCodes.Usage);
        var limit = string.Create(CultureInfo.InvariantCulture, $"{maxBytes / 1024} KiB");
        var text = await UserTextFileReader.ReadTextAsync(call.Context, path, maxBytes, limit, call.CancellationToken);
        return text.TrimEnd('\r', '\n');
    }

    /// <summary>Asks without echo. Returns an empty string if the input ends.</summary>
    internal static async Task<string> AskAsync(ApiCommandContext call, string name)
    {
        if (!call.Context.CanPrompt)
            throw new CliFailureException($"--secret needs a terminal. Pass --secret-file {name}=FILE instead.", ExitCodes.Usage);
        try
        {
            return await (await AnswerReader.OpenAsync(call.Context))!.AskAsync($"Value of {name}: ", isSecret: true);
        }
        catch (EndOfStreamException)
        {
            return "";
        }
    }

    /// <summary>Returns a file's full path, or <c>-</c> for any name of standard input.</summary>
    internal static string Locate(ApiCommandContext call, string path) =>
        StandardInputPaths.Contains(path, StringComparer.Ordinal) ? "-" : Path.GetFullPath(path, call.Context.CurrentDirectory);
}
