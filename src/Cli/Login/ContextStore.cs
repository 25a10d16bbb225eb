using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Installation.Keys;

namespace Cavra.Actors.Cli.Login;

/// <summary>Reads and updates the user's saved contexts in <c>~/.config/cavra/contexts.json</c>, which only the user can read.</summary>
internal sealed class ContextStore(CliContext context)
{
    /// <summary>The reserved context name for the local development instance.</summary>
    internal const string LocalContextName = "local";

    // Longer than a request to the identity provider, which another process may be making while it holds the lock.
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan LockRetryInterval = TimeSpan.FromMilliseconds(25);

    /// <summary>The path of the file, or null if the process has no home directory.</summary>
    internal string? FilePath { get; } =
        context.GetVariable("XDG_CONFIG_HOME") is { } config && Path.IsPathRooted(config) ? Path.Combine(config, "cavra", "contexts.json")
        : context.Platform == OSPlatform.Windows && context.GetVariable("LOCALAPPDATA") is { } data ? Path.Combine(data, "cavra", "contexts.json")
        : context.GetVariable("HOME") is { } home ? Path.Combine(home, ".config", "cavra", "contexts.json")
        : null;

    /// <summary>Reads the file. No lock is needed, because updates replace it atomically.</summary>
    internal SavedContextList Read()
    {
        if (!File.Exists(FilePath)) return new() { Contexts = [] };
        try
        {
            var list = JsonSerializer.Deserialize(File.ReadAllBytes(FilePath), SavedContextJsonContext.Default.SavedContextList);
            return list is not null && list.Contexts.TrueForAll(IsValid) ? list : throw new JsonException();
        }
        catch (Exception e) when (e is JsonException or CryptographicException)
        {
            throw new CliFailureException($"{FilePath} is not a valid list of contexts. Delete the file, then run `{context.CommandName} login`.");
        }
    }

    /// <summary>Reads, changes and saves the file while holding a lock that excludes other CLI processes.</summary>
    internal async Task<T> UpdateAsync<T>(Func<SavedContextList, Task<T>> update, CancellationToken cancellationToken)
    {
        var path = FilePath ?? throw new CliFailureException("cannot save contexts because neither HOME nor XDG_CONFIG_HOME is set.");
        PrivateFile.CreateFolder(Path.GetDirectoryName(path)!);
        await using var fileLock = await AcquireLockAsync(Path.ChangeExtension(path, ".lock"), cancellationToken);
        var list = Read();
        using var next = new ReservedFile(path);
        var result = await update(list);
        await next.CommitAsync([.. JsonSerializer.SerializeToUtf8Bytes(list, SavedContextJsonContext.Default.SavedContextList), (byte)'\n']);
        return result;
    }

    /// <summary>Returns the named context, or throws an error that lists the saved ones.</summary>
    internal SavedContext GetRequired(SavedContextList list, string name) => list.Find(name) ?? throw new CliFailureException(
        $"context '{name}' does not exist. " + (list.Contexts.Count == 0
            ? $"To create one, run `{context.CommandName} login SERVER`."
            : $"Saved contexts: {string.Join(", ", list.Contexts.Select(c => c.Name))}."),
        ExitCodes.Usage);

    private static bool IsValid(SavedContext? saved) =>
        saved is { Server.IsAbsoluteUri: true } && (saved.CaPem is null || CertificateChainValidator.ParsePem(saved.CaPem).Count > 0);

    // `FileShare.None` takes an exclusive flock, which the kernel releases if the process dies.
    private static async Task<FileStream> AcquireLockAsync(string path, CancellationToken cancellationToken)
    {
        var options = PrivateFile.CreateOptions(FileMode.OpenOrCreate, FileAccess.ReadWrite);
        options.Share = FileShare.None;
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return new FileStream(path, options);
            }
            catch (IOException) when (File.Exists(path) && Stopwatch.GetElapsedTime(started) < LockTimeout)
            {
                await Task.Delay(LockRetryInterval, cancellationToken);
            }
        }
    }
}
