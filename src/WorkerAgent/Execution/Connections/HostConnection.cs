using System.Threading.Channels;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Execution.Connections;

/// <summary>
/// An SSH connection to one host, held by a client process in its own sandbox. The client's control socket is in a folder private to that
/// sandbox. The keys are removed from the sandbox as soon as the connection is established.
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

    // The reasons why the host could not open forwarded connections, in the order that the SSH client reports them.
    private readonly Channel<string> _refusals = System.Threading.Channels.Channel.CreateBounded<string>(
        new BoundedChannelOptions(MostRefusals) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly Task _listening;
    private volatile bool _isKilled;

    /// <summary>Wraps an SSH client process.</summary>
    /// <param name="process">The client process, which must still be waiting at its start barrier.</param>
    private HostConnection(SandboxedProcess process, StepUser? user)
    {
        (_process, _user) = (process, user);
        _control = OwnedFd.Open($"/proc/{process.HostPid}/root{ConnectorConnection.Folder}", LibC.OpenPath);
        _keys = OwnedFd.Open($"/proc/{process.HostPid}/root{BubblewrapArguments.CredentialFolder}", LibC.OpenPath);
        _listening = Listen();
    }

    /// <summary>Whether the SSH client process is still running.</summary>
    internal bool IsAlive => !_isKilled && !_process.Completion.IsCompleted;

    /// <summary>The reason why the connection failed or was closed.</summary>
    internal string Problem
    {
        get
        {
            lock (_said)
                return _process.Problem ?? _said.Read(MostSaid);
        }
    }

    /// <summary>Completes when the SSH client and all of its child processes have exited.</summary>
    internal Task<SandboxExit> Completion => _process.Completion;

    /// <summary>Starts the SSH client and waits until it connects or exits with an error.</summary>
    /// <param name="place">Acquires one of the server's concurrent login slots.</param>
    /// <exception cref="SandboxException">The sandbox cannot be created.</exception>
    /// <exception cref="OperationCanceledException">The step was stopped before the client connected.</exception>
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

    /// <summary>Starts a command on the host. The first of the streams is its standard input.</summary>
    /// <returns>Null if the connection is closed or the host accepts no more commands. In that case nothing has run.</returns>
    internal async Task<MultiplexChannel?> Begin(string command, IReadOnlyList<SafeFileHandle> streams, CancellationToken cancellationToken)
    {
        var channel = await Ask(async asked => await asked.Begin(command, streams, cancellationToken) ? asked : null);
        return channel;
    }

    /// <summary>Opens a forwarded TCP connection from the host to another address. Returns the tunnel or the reason for the failure.</summary>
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

    /// <summary>
    /// Sends a request over a new channel to the SSH client's control socket. Returns null if the request is rejected or gets no response.
    /// </summary>
    private async Task<T?> Ask<T>(Func<MultiplexChannel, Task<T?>> question)
        where T : class
    {
        if (!IsAlive)
            return null;
        MultiplexChannel? channel = null;
        T? answer = null;
        try
        {
            // Do not follow symbolic links: a process in the sandbox could have replaced the socket with one.
            using var path = FileFacts.Open(ConnectorConnection.Socket, noLinks: true, _control);
            channel = new MultiplexChannel(await SocketCall.Connect(path, _user));
            answer = await question(channel);
            if (answer is null)
                Say(channel.Refusal + "\n");
        }
        catch (System.ComponentModel.Win32Exception error)
        {
            // The SSH client has just exited, or does not accept requests from this process.
            Say(error.Message + "\n");
        }
        finally
        {
            if (answer is null)
                channel?.Dispose();
        }

        return answer;
    }

    /// <summary>Terminates the connection by killing the SSH client.</summary>
    internal void Kill()
    {
        _isKilled = true;
        _process.Kill();
    }

    /// <summary>Kills the SSH client, waits for its processes to exit and releases the handles.</summary>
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

    /// <summary>Captures the SSH client's standard error, which explains any connection failure.</summary>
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
