using System.IO.Pipes;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>
/// A command on a remote host. The host's shell has been started and does nothing until it reads a script from standard input, which serves
/// as the start barrier.
/// </summary>
internal sealed class ConnectedCommand : ICommandProcess
{
    private readonly HostConnection _connection;

    // Set once the host reports the exit code. Later connection failures are not attributed to this command.
    private volatile bool _hasEnded;

    private ConnectedCommand(HostConnection connection, Streams streams, MultiplexChannel? channel, Action<HostConnection> keep)
    {
        _connection = connection;
        Input = new AnonymousPipeClientStream(PipeDirection.Out, OwnedFd.AsPipe(streams.Input.Write));
        Output = new AnonymousPipeClientStream(PipeDirection.In, OwnedFd.AsPipe(streams.Output.Read));
        Error = new AnonymousPipeClientStream(PipeDirection.In, OwnedFd.AsPipe(streams.Error.Read));
        IsHeld = channel is not null;
        Completion = channel is null ? connection.Completion : Watch(channel, keep);
    }

    /// <inheritdoc/>
    public Stream? Input { get; }

    /// <inheritdoc/>
    public Stream Output { get; }

    /// <inheritdoc/>
    public Stream Error { get; }

    /// <inheritdoc/>
    public bool IsHeld { get; }

    /// <inheritdoc/>
    public string? Problem => _hasEnded || _connection.IsAlive ? null : _connection.Problem;

    /// <inheritdoc/>
    public string? FailedAt { get; private init; }

    /// <inheritdoc/>
    public Task<SandboxExit> Completion { get; }

    /// <summary>Starts the remote shell over an existing connection.</summary>
    /// <param name="keep">Receives the connection for reuse if it is still open when the command exits.</param>
    /// <returns>Null if the connection is closed or accepts no more commands. In that case nothing has run.</returns>
    internal static async Task<ConnectedCommand?> Begin(
        HostConnection connection, string command, Action<HostConnection> keep, CancellationToken cancellationToken)
    {
        using var streams = new Streams();
        var channel = await connection.Begin(command, [streams.Input.Read, streams.Output.Write, streams.Error.Write], cancellationToken);
        return channel is null ? null : new ConnectedCommand(connection, streams, channel, keep);
    }

    /// <summary>Creates a placeholder for a command whose host could not be reached.</summary>
    /// <param name="connection">The failed connection, to either a jump host or the target host.</param>
    /// <param name="host">The name of the host that the connection was for.</param>
    internal static ConnectedCommand Unreached(HostConnection connection, string host)
    {
        using var streams = new Streams();
        return new ConnectedCommand(connection, streams, null, static _ => { }) { FailedAt = host };
    }

    /// <inheritdoc/>
    public void Release()
    {
        // Nothing to release: the command starts when the caller writes the script.
    }

    /// <inheritdoc/>
    public void Kill() => _connection.Kill();

    private async Task<SandboxExit> Watch(MultiplexChannel channel, Action<HostConnection> keep)
    {
        int? code;
        using (channel)
            code = await channel.ReadExit();
        if (code is null)
        {
            // Never reuse a connection that delivered no exit code. The SSH client may not have detected yet that the connection is lost.
            await _connection.End();
            return (await _connection.Completion) with { ExitCode = null };
        }

        _hasEnded = true;
        keep(_connection);
        return new SandboxExit(code, TreeEmpty: true);
    }

    /// <summary>The pipes for standard input, output and error. Disposing closes the handles whose ownership was not transferred.</summary>
    private sealed class Streams : IDisposable
    {
        internal (SafeFileHandle Read, SafeFileHandle Write) Input { get; } = OwnedFd.Pipe();

        internal (SafeFileHandle Read, SafeFileHandle Write) Output { get; } = OwnedFd.Pipe();

        internal (SafeFileHandle Read, SafeFileHandle Write) Error { get; } = OwnedFd.Pipe();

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
