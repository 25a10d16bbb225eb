using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Investigations.Guided;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Databases;

/// <summary>The passwords that <c>cavra db add</c> and <c>edit</c> store as a database's credentials.</summary>
internal sealed class DatabasePasswords
{
    internal static readonly string[] Users = ["read", "write"];

    private const int MaxBytes = 4096;

    private readonly Dictionary<string, string> _byCredential = new(StringComparer.Ordinal);

    internal static string GetCredentialId(string database, string user) => $"db-{database}-{user}";

    internal static async Task StoreAsync(CavraClient client, string id, string environment, string password, CancellationToken cancellationToken)
    {
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(password)) { Headers = { ContentType = new("application/octet-stream") } };
        await client.Credentials[id].PutAsync(body, new() { Scope = environment }, cancellationToken);
    }

    /// <summary>Deletes the passwords that were stored for a database, unless anything still refers to them.</summary>
    internal static async Task DeleteUnusedAsync(ApiCommandContext call, InventoryDatabase former)
    {
        foreach (var id in Users.Select(user => GetCredentialId(former.Name, user)).Intersect([former.ReadCredential, former.WriteCredential]))
        {
            try
            {
                if ((await call.Client.Credentials[id].Usage.GetAsync(call.CancellationToken)).Items.Count == 0)
                    await call.Client.Credentials[id].DeleteAsync(new() { Scope = former.Environment }, call.CancellationToken);
            }
            catch (CliFailureException error) when (error.Code == ApiError.NotFound)
            {
                // Someone has already deleted it.
            }
        }
    }

    /// <summary>Reads a password from a file or standard input, and returns the ID that it will have.</summary>
    internal async Task<string> ReadFileAsync(ApiCommandContext call, string database, string user, string path)
    {
        var id = path == "-" && call.Context.CanPrompt
            ? await AskAsync(call, database, user, $"Password of the {user} user")
            : Add(database, user, Encoding.UTF8.GetString(
                await UserTextFileReader.ReadBytesAsync(call.Context, path, MaxBytes, "4 KiB", call.CancellationToken)));
        return id ?? throw new CliFailureException($"the password of the {user} user is empty.", ExitCodes.Usage);
    }

    /// <summary>Prompts for a password without showing it. Returns null if the user enters none.</summary>
    internal async Task<string?> AskAsync(ApiCommandContext call, string database, string user, string prompt) =>
        Add(database, user, await (await AnswerReader.OpenAsync(call.Context))!.AskAsync(prompt + ": ", isSecret: true));

    /// <summary>A new credential must exist before the database is saved. One that is in use is replaced last, so a refusal keeps it.</summary>
    internal async Task<T> SaveWithAsync<T>(ApiCommandContext call, string environment, InventoryDatabase? stored, Func<Task<T>> saveDatabase)
    {
        var isInUse = _byCredential.ToLookup(
            entry => stored?.Environment == environment && (entry.Key == stored.ReadCredential || entry.Key == stored.WriteCredential));
        foreach (var (id, password) in isInUse[false])
            await StoreAsync(call.Client, id, environment, password, call.CancellationToken);
        var saved = await saveDatabase();
        foreach (var (id, password) in isInUse[true])
            await StoreAsync(call.Client, id, environment, password, call.CancellationToken);
        return saved;
    }

    private string? Add(string database, string user, string text)
    {
        if (text.TrimEnd('\r', '\n') is not { Length: > 0 } password)
            return null;
        var id = GetCredentialId(database, user);
        _byCredential[id] = password;
        return id;
    }
}
