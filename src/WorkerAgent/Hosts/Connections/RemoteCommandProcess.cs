using System.IO.Pipes;
using Cavra.Actors.Hosts;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// A command on a remote host. The host's shell has been started and does nothing until it reads a script from standard input, which serves
/// as the start barrier.
/// </summary>
internal sealed class RemoteCommandProcess : ICommandProcess
{
    private readonly SshHostConnection _connection;
    private readonly Lock _lock = new();
    private Action<SshHostConnection>? _returnToPool;

    // Set once the host reports the exit code. Later connection failures are not attributed to this command.
    private volatile bool _hasExited;
    private bool _isUnclaimed;

    private RemoteCommandProcess(
        SshHostConnection connection, StandardStreamPipes pipes, SshMultiplexChannel? channel, Action<SshHostConnection>? returnToPool)
    {
        _connection = connection;
        _returnToPool = returnToPool;
        _isUnclaimed = returnToPool is null;
        Input = new AnonymousPipeClientStream(PipeDirection.Out, FileDescriptorHelper.ToPipeHandle(pipes.Input.Write));
        Output = new AnonymousPipeClientStream(PipeDirection.In, FileDescriptorHelper.ToPipeHandle(pipes.Output.Read));
        Error = new AnonymousPipeClientStream(PipeDirection.In, FileDescriptorHelper.ToPipeHandle(pipes.Error.Read));
        IsWaitingForRelease = channel is not null;
        Completion = channel is null ? connection.Completion : WaitForExitAsync(channel);
    }

    /// <inheritdoc/>
    public Stream? Input { get; }

    /// <inheritdoc/>
    public Stream Output { get; }

    /// <inheritdoc/>
    public Stream Error { get; }

    /// <inheritdoc/>
    public bool IsWaitingForRelease { get; }

    /// <inheritdoc/>
    public string? FailureReason => _hasExited || _connection.IsAlive ? null : _connection.FailureReason;

    /// <inheritdoc/>
    public string? FailedHost { get; private init; }

    /// <inheritdoc/>
    public ReusedLogin? ReusedLogin { get; internal set; }

    /// <inheritdoc/>
    public Task<SandboxExitStatus> Completion { get; }

    /// <summary>Whether the shell was started in advance, so that the host has not answered since the command arrived.</summary>
    internal bool WasSpare { get; private set; }

    /// <summary>The spare shell of the command's login, if the next command may use one.</summary>
    internal SpareShell? NextShell { get; set; }

    /// <summary>Starts the remote shell over an existing connection.</summary>
    /// <param name="returnToPool">Receives the connection for reuse if it is still open when the command exits. Null for a spare shell.</param>
    /// <returns>Null if the connection is closed or accepts no more commands. In that case nothing has run.</returns>
    internal static async Task<RemoteCommandProcess?> StartRemoteShellAsync(
        SshHostConnection connection, string command, Action<SshHostConnection>? returnToPool, CancellationToken cancellationToken)
    {
        using var pipes = new StandardStreamPipes();
        var channel = await connection.StartCommandAsync(command, [pipes.Input.Read, pipes.Output.Write, pipes.Error.Write], cancellationToken);
        return channel is null ? null : new RemoteCommandProcess(connection, pipes, channel, returnToPool);
    }

    /// <summary>Creates a placeholder for a command whose host could not be reached.</summary>
    /// <param name="connection">The failed connection, to either a jump host or the target host.</param>
    /// <param name="host">The name of the host that the connection was for.</param>
    internal static RemoteCommandProcess ForUnreachableHost(SshHostConnection connection, string host)
    {
        using var pipes = new StandardStreamPipes();
        return new RemoteCommandProcess(connection, pipes, null, static _ => { }) { FailedHost = host };
    }

    /// <inheritdoc/>
    public void Release()
    {
        // Nothing to release: the command starts when the caller writes the script.
    }

    /// <inheritdoc/>
    public void Kill()
    {
        // After the command has exited, another command may already be using the connection.
        lock (_lock)
        {
            if (!_hasExited)
                _connection.Kill();
        }
    }

    /// <summary>Lets the next command use or close the connection while this one is still running.</summary>
    internal void ShareConnection() => Interlocked.Exchange(ref _returnToPool, null)?.Invoke(_connection);

    /// <summary>Assigns a spare shell to a command. Returns false if the shell has exited.</summary>
    internal bool TryClaim(Action<SshHostConnection> returnToPool)
    {
        lock (_lock)
        {
            if (!_isUnclaimed)
                return false;
            _isUnclaimed = false;
            _returnToPool = returnToPool;
            WasSpare = true;
            return true;
        }
    }

    /// <summary>Returns true if no command has claimed this spare shell. After that, none can.</summary>
    private bool TryAbandon()
    {
        lock (_lock)
            return Interlocked.Exchange(ref _isUnclaimed, false);
    }

    private async Task<SandboxExitStatus> WaitForExitAsync(SshMultiplexChannel channel)
    {
        int? exitCode;
        using (channel)
            exitCode = await channel.WaitForExitCodeAsync();
        if (TryAbandon())
            await CommandStopper.CloseStreamsAsync(this);
        var returnToPool = Interlocked.Exchange(ref _returnToPool, null);
        if (exitCode is null && returnToPool is not null)
        {
            // Never reuse a connection that delivered no exit code. The SSH client may not have detected yet that the connection is lost.
            await _connection.CloseAsync();
            return (await _connection.Completion) with { ExitCode = null };
        }

        lock (_lock)
            _hasExited = true;
        returnToPool?.Invoke(_connection);
        return new SandboxExitStatus(exitCode, AllProcessesExited: true);
    }

    /// <summary>The pipes for standard input, output and error. Disposing closes the handles whose ownership was not transferred.</summary>
    private sealed class StandardStreamPipes : IDisposable
    {
        internal (SafeFileHandle Read, SafeFileHandle Write) Input { get; } = FileDescriptorHelper.CreatePipe();

        internal (SafeFileHandle Read, SafeFileHandle Write) Output { get; } = FileDescriptorHelper.CreatePipe();

        internal (SafeFileHandle Read, SafeFileHandle Write) Error { get; } = FileDescriptorHelper.CreatePipe();

        public void Dispose()
        {
            foreach (var (read, write) in new[] { Input, Output, Error })
            {
                read.Dispose();
                write.Dispose();
            }
        }
    }
}
