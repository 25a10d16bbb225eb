using System.Threading.Channels;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Sandbox;
using Cavra.Actors.WorkerAgent.Sandbox.Native;
using Microsoft.Win32.SafeHandles;

namespace Cavra.Actors.WorkerAgent.Hosts.Connections;

/// <summary>
/// An SSH connection to one host, held by a client process in its own sandbox. The client's control socket is in a folder private to that
/// sandbox. The keys are removed from the sandbox as soon as the connection is established.
/// </summary>
internal sealed class SshHostConnection : IDisposable
{
    private const int MaxStderrChars = 8 * 1024;
    private const int MaxLineLength = 1024;
    private const int MaxForwardErrors = 128;
    private const string OpenFailedMarker = ": open failed: ";
    private static readonly TimeSpan ForwardErrorTimeout = TimeSpan.FromSeconds(1);
    private readonly SandboxedProcess _process;
    private readonly SafeFileHandle _controlFolder;
    private readonly SafeFileHandle _keyFolder;
    private readonly StepUser? _user;
    private readonly TextTailBuffer _stderrTail = new(MaxStderrChars);

    // The reasons why the host could not open forwarded connections, in the order that the SSH client reports them.
    private readonly Channel<string> _forwardErrors = System.Threading.Channels.Channel.CreateBounded<string>(
        new BoundedChannelOptions(MaxForwardErrors) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly Task _stderrReader;
    private volatile bool _isKilled;

    /// <summary>Wraps an SSH client process.</summary>
    /// <param name="process">The client process, which must still be waiting at its start barrier.</param>
    private SshHostConnection(SandboxedProcess process, StepUser? user)
    {
        (_process, _user) = (process, user);
        _controlFolder = FileDescriptorHelper.OpenFile($"/proc/{process.InitPid}/root{ConnectorConnection.SocketDirectory}", LibC.OpenPath);
        _keyFolder = FileDescriptorHelper.OpenFile($"/proc/{process.InitPid}/root{BubblewrapArgumentBuilder.CredentialFolder}", LibC.OpenPath);
        _stderrReader = ReadClientErrorsAsync();
    }

    /// <summary>Whether the SSH client process is still running.</summary>
    internal bool IsAlive => !_isKilled && !_process.Completion.IsCompleted;

    /// <summary>The reason why the connection failed or was closed.</summary>
    internal string FailureReason
    {
        get
        {
            lock (_stderrTail)
                return _process.FailureReason ?? _stderrTail.ReadTail(MaxStderrChars);
        }
    }

    /// <summary>Completes when the SSH client and all of its child processes have exited.</summary>
    internal Task<SandboxExitStatus> Completion => _process.Completion;

    /// <summary>Starts the SSH client and waits until it connects or exits with an error.</summary>
    /// <param name="acquireLoginSlot">Acquires one of the server's concurrent login slots.</param>
    /// <exception cref="SandboxException">The sandbox cannot be created.</exception>
    /// <exception cref="OperationCanceledException">The step was stopped before the client connected.</exception>
    internal static async Task<SshHostConnection> OpenAsync(
        ISandboxLauncher launcher, SandboxRequest request, Func<Task<IDisposable>> acquireLoginSlot, CancellationToken cancellationToken)
    {
        var process = await launcher.StartSandboxAsync(request, cancellationToken);
        SshHostConnection? connection = null;
        try
        {
            if (!process.IsWaitingForRelease)
            {
                using var error = new StreamReader(process.Error);
                var stderrText = await error.ReadToEndAsync(CancellationToken.None);
                throw new SandboxException(SandboxControlNames.Namespaces, stderrText.Trim());
            }

            connection = new SshHostConnection(process, launcher.User);
            bool isConnected;
            using (await acquireLoginSlot())
            {
                process.Release();
                isConnected = await process.Output.ReadAsync(new byte[64], cancellationToken) > 0;
            }

            foreach (var key in request.Credentials)
                File.Delete($"/proc/self/fd/{(int)connection._keyFolder.DangerousGetHandle()}/{key.Id}");
            if (!isConnected)
                await connection.CloseAsync();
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
    internal async Task<SshMultiplexChannel?> StartCommandAsync(
        string command, IReadOnlyList<SafeFileHandle> streams, CancellationToken cancellationToken)
    {
        var channel = await SendControlRequestAsync(
            async muxChannel => await muxChannel.TryStartCommandAsync(command, streams, cancellationToken) ? muxChannel : null);
        return channel;
    }

    /// <summary>Opens a forwarded TCP connection from the host to another address. Returns the tunnel or the reason for the failure.</summary>
    internal async Task<(SshTunnel? Passage, string Refusal)> OpenTunnelAsync(string address, int port, CancellationToken cancellationToken)
    {
        if (await SendControlRequestAsync(channel => SshTunnel.OpenAsync(channel, address, port, cancellationToken)) is { } tunnel)
            return (tunnel, "");
        if (!IsAlive)
            return (null, FailureReason);
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeoutCts.CancelAfter(ForwardErrorTimeout);
        try
        {
            return (null, await _forwardErrors.Reader.ReadAsync(timeoutCts.Token));
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return (null, "the jump host could not connect to the target host");
        }
    }

    /// <summary>
    /// Sends a request over a new channel to the SSH client's control socket. Returns null if the request is rejected or gets no response.
    /// </summary>
    private async Task<T?> SendControlRequestAsync<T>(Func<SshMultiplexChannel, Task<T?>> request)
        where T : class
    {
        if (!IsAlive)
            return null;
        SshMultiplexChannel? channel = null;
        T? result = null;
        try
        {
            // Do not follow symbolic links: a process in the sandbox could have replaced the socket with one.
            using var path = LinuxFileStatus.OpenPathHandle(ConnectorConnection.SocketFileName, noLinks: true, _controlFolder);
            channel = new SshMultiplexChannel(await UnixSocketInterop.ConnectAsUserAsync(path, _user));
            result = await request(channel);
            if (result is null)
                AppendErrorText(channel.RejectionReason + "\n");
        }
        catch (System.ComponentModel.Win32Exception error)
        {
            // The SSH client has just exited, or does not accept requests from this process.
            AppendErrorText(error.Message + "\n");
        }
        finally
        {
            if (result is null)
                channel?.Dispose();
        }

        return result;
    }

    /// <summary>Terminates the connection by killing the SSH client.</summary>
    internal void Kill()
    {
        _isKilled = true;
        _process.Kill();
    }

    /// <summary>Kills the SSH client, waits for its processes to exit and releases the handles.</summary>
    internal async Task CloseAsync()
    {
        Kill();
        await _process.Completion;
        await _stderrReader;
        Dispose();
    }

    public void Dispose()
    {
        _controlFolder.Dispose();
        _keyFolder.Dispose();
        _process.Output.Dispose();
    }

    /// <summary>Captures the SSH client's standard error, which explains any connection failure.</summary>
    private async Task ReadClientErrorsAsync()
    {
        using var error = new StreamReader(_process.Error, Encoding.UTF8);
        var buffer = new char[1024];
        var line = new StringBuilder();
        while (await error.ReadAsync(buffer) is var read and > 0)
        {
            AppendErrorText(new string(buffer, 0, read));
            foreach (var character in buffer.AsSpan(0, read))
            {
                if (character != '\n')
                {
                    if (line.Length < MaxLineLength)
                        line.Append(character);
                    continue;
                }

                RecordForwardError(line.ToString());
                line.Clear();
            }
        }
    }

    private void RecordForwardError(string line)
    {
        if (line.IndexOf(OpenFailedMarker, StringComparison.Ordinal) is var index and >= 0)
            _forwardErrors.Writer.TryWrite(line[(index + OpenFailedMarker.Length)..].Trim());
    }

    private void AppendErrorText(string text)
    {
        lock (_stderrTail)
            _stderrTail.Append(text);
    }
}
