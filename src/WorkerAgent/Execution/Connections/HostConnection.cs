using System.Threading.Channels;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>
/// A connection to one host, held by a client process in a sandbox of its own. The client's control socket lies in a folder that only the sandbox
/// has. The keys are taken away from the sandbox as soon as the connection stands.
/// </summary>
internal sealed class HostConnection : IDisposable
{
    private const int MostSaid = 8 * 1024;
    private const int LongestLine = 1024;
    private const int MostRefusals = 128;
    private const string OpenFailed = ": open failed: ";
    private static readonly TimeSpan RefusalLimit = TimeSpan.FromSeconds(1);
    private readonly SandboxedProcess _process;
    private readonly SafeFileHandle _control;
    private readonly SafeFileHandle _keys;
    private readonly StepUser? _user;
    private readonly TextTail _said = new(MostSaid);

    // Why the host did not connect to a place, in the order in which the client reports it.
    private readonly Channel<string> _refusals = System.Threading.Channels.Channel.CreateBounded<string>(
        new BoundedChannelOptions(MostRefusals) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly Task _listening;
    private volatile bool _isKilled;

    /// <param name="process">Held at its gate.</param>
    private HostConnection(SandboxedProcess process, StepUser? user)
    {
        (_process, _user) = (process, user);
        _control = OwnedFd.Open($"/proc/{process.HostPid}/root{ConnectorConnection.Folder}", LibC.OpenPath);
        _keys = OwnedFd.Open($"/proc/{process.HostPid}/root{BubblewrapArguments.CredentialFolder}", LibC.OpenPath);
        _listening = Listen();
    }

    /// <summary>Whether the client still runs.</summary>
    internal bool IsAlive => !_isKilled && !_process.Completion.IsCompleted;

    /// <summary>Why there is no connection, or none any more.</summary>
    internal string Problem
    {
        get
        {
            lock (_said)
                return _process.Problem ?? _said.Read(MostSaid);
        }
    }

    /// <summary>Ends when the client and all that belongs to it have ended.</summary>
    internal Task<SandboxExit> Completion => _process.Completion;

    /// <summary>Starts the client and waits until it is connected, or has ended because it could not be.</summary>
    /// <param name="place">Waits for the server's time.</param>
    /// <exception cref="SandboxException">There is no sandbox for it.</exception>
    /// <exception cref="OperationCanceledException">Stopped before it was connected.</exception>
    internal static async Task<HostConnection> Open(
        ISandboxLauncher launcher, SandboxRequest request, Func<Task<IDisposable>> place, CancellationToken cancellationToken)
    {
        var process = await launcher.Start(request, cancellationToken);
        HostConnection? connection = null;
        try
        {
            if (!process.IsHeld)
            {
                using var error = new StreamReader(process.Error);
                var said = await error.ReadToEndAsync(CancellationToken.None);
                throw new SandboxException(SandboxControls.Namespaces, said.Trim());
            }

            connection = new HostConnection(process, launcher.User);
            bool isConnected;
            using (await place())
            {
                process.Release();
                isConnected = await process.Output.ReadAsync(new byte[64], cancellationToken) > 0;
            }

            foreach (var key in request.Credentials)
                File.Delete($"/proc/self/fd/{(int)connection._keys.DangerousGetHandle()}/{key.Id}");
            if (!isConnected)
                await connection.End();
            return connection;
        }
        catch (Exception error)
        {
            process.Kill();
            await process.Completion;
            connection?.Dispose();
            if (error is OperationCanceledException or SandboxException)
                throw;
            throw new SandboxException("connection", error.Message);
        }
    }

    /// <summary>Starts a command on the host; it reads its input from the first of the streams.</summary>
    /// <returns>Null when the connection is gone or the host takes no further command: nothing has run.</returns>
    internal async Task<MultiplexChannel?> Begin(string command, IReadOnlyList<SafeFileHandle> streams, CancellationToken cancellationToken)
    {
        var channel = await Ask(async asked => await asked.Begin(command, streams, cancellationToken) ? asked : null);
        return channel;
    }

    /// <summary>Connects from the host to another place.</summary>
    /// <returns>The passage, or why there is none.</returns>
    internal async Task<(Passage? Passage, string Refusal)> Connect(string address, int port, CancellationToken cancellationToken)
    {
        if (await Ask(asked => Passage.Open(asked, address, port, cancellationToken)) is { } passage)
            return (passage, "");
        if (!IsAlive)
            return (null, Problem);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(RefusalLimit);
        try
        {
            return (null, await _refusals.Reader.ReadAsync(limit.Token));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (null, "the jump host could not connect to the target host");
        }
    }

    /// <returns>Null when there is no answer, or what was asked for is refused.</returns>
    private async Task<T?> Ask<T>(Func<MultiplexChannel, Task<T?>> question)
        where T : class
    {
        if (!IsAlive)
            return null;
        MultiplexChannel? channel = null;
        T? answer = null;
        try
        {
            // A link that somebody inside has put in the place of the socket is not followed.
            using var path = FileFacts.Open(ConnectorConnection.Socket, noLinks: true, _control);
            channel = new MultiplexChannel(await SocketCall.Connect(path, _user));
            answer = await question(channel);
            if (answer is null)
                Say(channel.Refusal + "\n");
        }
        catch (System.ComponentModel.Win32Exception error)
        {
            // The client has just ended, or does not take commands from this process.
            Say(error.Message + "\n");
        }
        finally
        {
            if (answer is null)
                channel?.Dispose();
        }

        return answer;
    }

    /// <summary>Cuts the connection.</summary>
    internal void Kill()
    {
        _isKilled = true;
        _process.Kill();
    }

    /// <summary>Cuts the connection and waits until nothing of it is left.</summary>
    internal async Task End()
    {
        Kill();
        await _process.Completion;
        await _listening;
        Dispose();
    }

    public void Dispose()
    {
        _control.Dispose();
        _keys.Dispose();
        _process.Output.Dispose();
    }

    /// <summary>Keeps what the client says of its connection: it is the reason when that fails.</summary>
    private async Task Listen()
    {
        using var error = new StreamReader(_process.Error, Encoding.UTF8);
        var buffer = new char[1024];
        var line = new StringBuilder();
        while (await error.ReadAsync(buffer) is var read and > 0)
        {
            Say(new string(buffer, 0, read));
            foreach (var one in buffer.AsSpan(0, read))
            {
                if (one != '\n')
                {
                    if (line.Length < LongestLine)
                        line.Append(one);
                    continue;
                }

                Hear(line.ToString());
                line.Clear();
            }
        }
    }

    private void Hear(string line)
    {
        if (line.IndexOf(OpenFailed, StringComparison.Ordinal) is var at and >= 0)
            _refusals.Writer.TryWrite(line[(at + OpenFailed.Length)..].Trim());
    }

    private void Say(string text)
    {
        lock (_said)
            _said.Append(text);
    }
}
