using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations.Guided;
using Cavra.Actors.Cli.Targets;
using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Databases;

/// <summary>The passwords that <c>cavra db add</c> and <c>edit</c> store as a database's credentials.</summary>
internal sealed class DatabasePasswords
{
    private const string Prefix = "db";
    private const int MaxBytes = 4096;

    private readonly TargetCredentials _credentials = new(Prefix);

    internal static Task DeleteUnusedAsync(ApiCommandContext call, InventoryDatabase former) =>
        new TargetCredentials(Prefix).DeleteUnusedAsync(call, GetIds(former));

    /// <summary>Reads a password from a file or standard input, and returns the ID that it will have.</summary>
    internal async Task<string> ReadFileAsync(ApiCommandContext call, string database, string user, string path)
    {
        var id = path == "-" && call.Context.CanPrompt
            ? await AskAsync(call, database, user, $"Password of the {user} user")
            : _credentials.Add(database, user, await UserTextFileReader.ReadTextAsync(call.Context, path, MaxBytes, "4 KiB", call.CancellationToken));
        return id ?? throw new CliFailureException($"the password of the {user} user is empty.", ExitCodes.Usage);
    }

    /// <summary>Prompts for a password without showing it. Returns null if the user enters none.</summary>
    internal async Task<string?> AskAsync(ApiCommandContext call, string database, string user, string prompt) =>
        _credentials.Add(database, user, await (await AnswerReader.OpenAsync(call.Context))!.AskAsync(prompt + ": ", isSecret: true));

    internal Task<T> SaveWithAsync<T>(ApiCommandContext call, string environment, InventoryDatabase? stored, Func<Task<T>> saveDatabase) =>
        _credentials.SaveWithAsync(call, environment, stored is null ? null : GetIds(stored), saveDatabase);

    private static TargetCredentialIds GetIds(InventoryDatabase database) =>
        new(database.Name, database.Environment, database.ReadCredential, database.WriteCredential);
}
