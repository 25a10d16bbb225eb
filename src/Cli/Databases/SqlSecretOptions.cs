using System.CommandLine;
using System.Security.Cryptography;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Copying;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Databases;
using Cavra.Actors.Runbooks.Databases;

namespace Cavra.Actors.Cli.Databases;

/// <summary>Reads the values of the <c>:'name'</c> references in SQL, and uploads them apart from the request.</summary>
internal sealed class SqlSecretOptions
{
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
        var files = SecretValueReader.ParseFileOptions(call.GetValue(Files) ?? []);
        ImmutableArray<string> names = [.. files.Select(file => file.Name), .. typed];
        if (names.IsEmpty)
            return null;
        CheckNames(names);
        var values = new List<string>();
        foreach (var (name, path) in files)
            values.Add(CheckValue(name, await ReadFileAsync(call, path, scriptPath)));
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

    private static Task<string> ReadFileAsync(ApiCommandContext call, string path, string? scriptPath)
    {
        if (scriptPath is not null && SecretValueReader.Locate(call, path) == SecretValueReader.Locate(call, scriptPath))
            throw CreateError("a secret cannot come from the same input as the SQL. Put it in a file of its own.");
        return SecretValueReader.ReadFileAsync(call, path, SqlSecretBundle.MaxValueBytes);
    }

    private static Task<string> AskAsync(ApiCommandContext call, string name, string? scriptPath)
    {
        if (!call.Context.CanPrompt || (scriptPath is not null && SecretValueReader.Locate(call, scriptPath) == "-"))
            throw CreateError($"--secret needs a terminal that the SQL does not come from. Pass --secret-file {name}=FILE instead.");
        return SecretValueReader.AskAsync(call, name);
    }
}
