namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// A remote shell that a shared login starts ahead of the next read (docs/adr/0039). Starting a shell takes two round trips,
/// because sshd accepts no input before that. The shell does nothing until it receives a script.
/// </summary>
internal sealed class SpareShell(SshHostConnection connection)
{
    /// <summary>The only command that is started in advance. Any other, such as sudo, already does something on the host.</summary>
    internal const string Command = "/bin/sh";

    private readonly Lock _lock = new();
    private Task<RemoteCommandProcess?>? _shell;

    /// <summary>Starts the shell in the background, unless there already is one.</summary>
    internal void Start()
    {
        lock (_lock)
            _shell ??= StartShellAsync();
    }

    /// <summary>Removes and returns the shell, or returns null if none is waiting.</summary>
    /// <param name="returnToPool">Receives the connection for reuse if it is still open when the shell exits.</param>
    internal async Task<RemoteCommandProcess?> TakeAsync(Action<SshHostConnection> returnToPool, CancellationToken cancellationToken) =>
        Remove() is { } starting && await starting.WaitAsync(cancellationToken) is { } shell && shell.TryClaim(returnToPool) ? shell : null;

    /// <summary>Ends the shell, if there is one, without waiting for it.</summary>
    internal void Discard()
    {
        if (Remove() is { } starting)
            _ = EndShellAsync(starting);
    }

    private Task<RemoteCommandProcess?>? Remove()
    {
        lock (_lock)
        {
            var shell = _shell;
            _shell = null;
            return shell;
        }
    }

    private async Task<RemoteCommandProcess?> StartShellAsync()
    {
        try
        {
            return await RemoteCommandProcess.StartRemoteShellAsync(connection, Command, returnToPool: null, CancellationToken.None);
        }
        catch (ObjectDisposedException)
        {
            // The pool has closed the login in the meantime.
            return null;
        }
    }

    private static async Task EndShellAsync(Task<RemoteCommandProcess?> starting)
    {
        if (await starting is { Input: { } input })
            await input.DisposeAsync();
    }
}
