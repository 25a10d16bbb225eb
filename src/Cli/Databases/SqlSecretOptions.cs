using System.CommandLine;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Investigations.Guided;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Reads the values of the <c>:'name'</c> references in SQL, and uploads them apart from the request.</summary>
internal sealed class SqlSecretOptions
{
    private static readonly string[] StandardInputPaths = ["-", "/dev/stdin", "/dev/fd/0", "/proc/self/fd/0"];

    internal Option<string[]> Typed { get; } = new("--secret")
    {
        Description = "Ask without echo for the value of :'NAME' in the SQL, such as a password",
        HelpName = "NAME",
    };

    internal Option<string[]> Files { get; } = new("--secret-file") { Description = "Read the value of :'NAME' from a file", HelpName = "NAME=FILE" };

    /// <summary>Returns null if neither option is given.</summary>
    /// <param name="scriptPath">The file that the SQL came from, <c>-</c> for standard input, or null.</param>
    internal async Task<SqlSecrets?> UploadAsync(ApiCommandContext call, string? scriptPath)
    {
        var typed = call.GetValue(Typed) ?? [];
        var files = (call.GetValue(Files) ?? []).Select(entry => entry.Split('=', 2)).ToList();
        if (files.Exists(entry => entry is not [_, [_, ..]]))
            throw CreateError("--secret-file takes NAME=FILE.");
        ImmutableArray<string> names = [.. files.Select(entry => entry[0]), .. typed];
        if (names.IsEmpty)
            return null;
        CheckNames(names);
        var values = new List<string>();
        foreach (var entry in files)
            values.Add(CheckValue(entry[0], await ReadFileAsync(call, entry[1], scriptPath)));
        foreach (var name in typed)
            values.Add(CheckValue(name, await AskAsync(call, name, scriptPath)));

        var bundle = SqlSecretBundle.Pack(RandomNumberGenerator.GetBytes(SqlSecretBundle.KeyBytes), values);
        var id = RandomNumberGenerator.GetHexString(Sessions.UploadedFile.IdLength, lowercase: true);
        using var content = new MemoryStream(bundle);
        using var progress = new CopyProgressPrinter(call.Context, "secret values", bundle.Length);
        await new ChunkClient(call).SendAsync(id, content, bundle.Length, progress);
        return new(id, bundle.Length, SqlSecretBundle.ComputeDigest(bundle), names);
    }

    private static CliFailureException CreateError(string message) => new(message, ExitCodes.Usage);

    /// <summary>An invalid name may be the value itself, so no message repeats it.</summary>
    private static void CheckNames(ImmutableArray<string> names)
    {
        if (!names.All(SqlSecretBundle.IsValidName))
            throw CreateError("a secret's name has only letters, digits and underscores. Its value never goes on the command line.");
        if (names.Length > SqlSecretBundle.MaxSecrets || names.Distinct(StringComparer.Ordinal).Count() < names.Length)
            throw CreateError($"SQL can have {SqlSecretBundle.MaxSecrets} secrets, each with a name of its own.");
    }

    private static string CheckValue(string name, string value)
    {
        if (value.Length == 0)
            throw CreateError($"the secret {name} is empty.");
        if (value.Contains('\0', StringComparison.Ordinal) || Encoding.UTF8.GetByteCount(value) > SqlSecretBundle.MaxValueBytes)
            throw CreateError($"the secret {name} must be text of at most 4 KiB.");
        return value;
    }

    private static async Task<string> ReadFileAsync(ApiCommandContext call, string path, string? scriptPath)
    {
        if (scriptPath is not null && Locate(call, path) == Locate(call, scriptPath))
            throw CreateError("a secret cannot come from the same input as the SQL. Put it in a file of its own.");
        if (path == "-" && call.Context.CanPrompt)
            throw CreateError("the terminal would show the secret. To type it without echo, use --secret NAME.");
        var bytes = await UserTextFileReader.ReadBytesAsync(call.Context, path, SqlSecretBundle.MaxValueBytes, "4 KiB", call.CancellationToken);
        return Encoding.UTF8.GetString(UserTextFileReader.ConvertToUtf8(path, bytes)).TrimEnd('\r', '\n');
    }

    private static async Task<string> AskAsync(ApiCommandContext call, string name, string? scriptPath)
    {
        if (!call.Context.CanPrompt || StandardInputPaths.Contains(scriptPath, StringComparer.Ordinal))
            throw CreateError($"--secret needs a terminal that the SQL does not come from. Pass --secret-file {name}=FILE instead.");
        try
        {
            return await (await AnswerReader.OpenAsync(call.Context))!.AskAsync($"Value of {name}: ", isSecret: true);
        }
        catch (EndOfStreamException)
        {
            return "";
        }
    }

    private static string Locate(ApiCommandContext call, string path) =>
        StandardInputPaths.Contains(path, StringComparer.Ordinal) ? "-" : Path.GetFullPath(path, call.Context.CurrentDirectory);
}
