using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Cavra.Actors.Runbooks.StepConnectors.Host;
using Cavra.Actors.Wire;
using Cavra.Actors.WorkerAgent.Sandbox.Egress;

namespace Cavra.Actors.WorkerAgent.Sandbox.Units;

/// <summary>
/// Runs <c>systemctl</c> on behalf of one step, which never gets the service manager's socket. Inside the sandbox, <c>systemctl</c> is a
/// small script that sends its arguments to this broker over the sandbox's private loopback. The broker validates each request and then
/// runs it.
/// </summary>
internal sealed class SystemctlBroker : IAsyncDisposable
{
    internal const int Port = 61984;
    private const int MaxArguments = 64;
    private const int MaxRequestBytes = 16 * 1024;
    private const int MaxOutputBytes = 1024 * 1024;
    private const int RefusedExitCode = 4;
    private static readonly TimeSpan AcceptRetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan RequestReadTimeout = TimeSpan.FromSeconds(5);

    // A unit may take 90 s to stop and another 90 s to start (systemd's `DefaultTimeoutStartSec`).
    private static readonly TimeSpan SystemctlTimeout = TimeSpan.FromSeconds(200);
    private readonly string _program;
    private readonly ImmutableArray<string> _units;
    private readonly Socket _listener;
    private readonly CancellationTokenSource _shutdownCts = new();
    private readonly Task _acceptLoop;

    private SystemctlBroker(string program, ImmutableArray<string> units, Socket listener)
    {
        (_program, _units, _listener) = (program, units, listener);
        _acceptLoop = RunAcceptLoopAsync();
    }

    /// <summary>
    /// The <c>systemctl</c> command that was abandoned before it finished and that the service manager is still carrying out. Null if there
    /// is none.
    /// </summary>
    internal string? OngoingOperation { get; private set; }

    /// <summary>
    /// The script that replaces <c>systemctl</c> in the sandbox. The broker responds with the exit code and the lengths of standard output
    /// and standard error, followed by their content.
    /// </summary>
    internal static string ClientScript { get; } = $$"""
        #!/bin/bash
        exec 3<>/dev/tcp/127.0.0.1/{{Port}} || exit 1
        printf '%s\0' "$#" "$@" >&3
        read -r -u 3 code out err || { echo "the worker's service broker did not respond" >&2; exit 1; }
        head -c "$out" <&3
        head -c "$err" <&3 >&2
        exit "$code"

        """;

    /// <summary>Starts the broker for a sandbox that is waiting at its start barrier.</summary>
    /// <param name="units">The units that the step may change.</param>
    internal static async Task<SystemctlBroker> StartForSandboxAsync(int sandboxPid, string program, ImmutableArray<string> units) =>
        new(program, units, (await NamespaceListenerFactory.ListenInSandboxAsync(sandboxPid, [new IPEndPoint(IPAddress.Loopback, Port)]))[0]);

    public async ValueTask DisposeAsync()
    {
        await _shutdownCts.CancelAsync();
        _listener.Dispose();
        await _acceptLoop;
        _shutdownCts.Dispose();
    }

    /// <summary>Handles requests one at a time, because the order of a step's <c>systemctl</c> calls matters.</summary>
    private async Task RunAcceptLoopAsync()
    {
        while (!_shutdownCts.IsCancellationRequested)
        {
            try
            {
                using var client = await _listener.AcceptAsync(_shutdownCts.Token);
                await HandleRequestAsync(client);
            }
            catch (Exception error) when (error is OperationCanceledException or SocketException or ObjectDisposedException or IOException)
            {
                // The step finished, its script was killed during a request, or no file descriptor is free. Delay to avoid a busy loop.
                await Task.Delay(AcceptRetryDelay, _shutdownCts.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task HandleRequestAsync(Socket client)
    {
        var arguments = await ReadArgumentsAsync(client);
        var refusal = arguments is null
            ? "the worker received an invalid systemctl request from the step"
            : SystemctlCallValidator.GetDenialReason(arguments, _units);
        var (exitCode, output, error) = refusal is null
            ? await RunSystemctlAsync(arguments!)
            : (RefusedExitCode, [], Encoding.UTF8.GetBytes(refusal + "\n"));
        var header = string.Create(CultureInfo.InvariantCulture, $"{exitCode} {output.Length} {error.Length}\n");
        byte[] response = [.. Encoding.ASCII.GetBytes(header), .. output, .. error];
        await SendResponseAsync(client, response);
    }

    private async Task SendResponseAsync(Socket client, ReadOnlyMemory<byte> response)
    {
        while (!response.IsEmpty)
            response = response[await client.SendAsync(response, _shutdownCts.Token)..];
        client.Shutdown(SocketShutdown.Send);
    }

    /// <summary>
    /// Reads a request: the argument count and then each argument, all NUL-terminated. Returns null if the request is malformed.
    /// </summary>
    private async Task<List<string>?> ReadArgumentsAsync(Socket client)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(_shutdownCts.Token);
        timeoutCts.CancelAfter(RequestReadTimeout);
        var buffer = new byte[MaxRequestBytes];
        for (var length = 0; length < buffer.Length;)
        {
            var read = await client.ReceiveAsync(buffer.AsMemory(length), timeoutCts.Token);
            if (read == 0)
                return null;
            length += read;
            if (buffer[length - 1] != 0)
                continue;
            var parts = Encoding.UTF8.GetString(buffer, 0, length - 1).Split('\0');
            if (
                !int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                || count > MaxArguments
                || parts.Length > count + 1
            )
                return null;
            if (parts.Length == count + 1)
                return [.. parts.Skip(1)];
        }

        return null;
    }

    private async Task<(int Code, byte[] Output, byte[] Error)> RunSystemctlAsync(List<string> arguments)
    {
        var startInfo = new ProcessStartInfo(_program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        startInfo.Environment.Clear();
        foreach (
            var (name, value) in new[]
            {
                ("PATH", "/usr/sbin:/usr/bin:/sbin:/bin"),
                ("LANG", "C.UTF-8"),
                ("SYSTEMD_COLORS", "0"),
                ("SYSTEMD_PAGER", ""),
                ("SYSTEMD_ASK_PASSWORD", "0"),
            }
        )
            startInfo.Environment[name] = value;
        using var process = Process.Start(startInfo) ?? throw new IOException($"{_program} did not start");
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(_shutdownCts.Token);
        timeoutCts.CancelAfter(SystemctlTimeout);
        try
        {
            process.StandardInput.Close();
            var output = ReadLimitedOutputAsync(process.StandardOutput.BaseStream, timeoutCts.Token);
            var error = ReadLimitedOutputAsync(process.StandardError.BaseStream, timeoutCts.Token);
            await process.WaitForExitAsync(timeoutCts.Token);
            return (process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException) when (!_shutdownCts.IsCancellationRequested)
        {
            return (RefusedExitCode, [], Encoding.UTF8.GetBytes($"systemctl did not respond within {SystemctlTimeout.TotalSeconds:0} s\n"));
        }
        finally
        {
            if (!process.HasExited)
            {
                if (SystemctlCallValidator.IsMutatingCall(arguments))
                    OngoingOperation = ShellQuoting.FormatCommand(["systemctl", .. arguments]);
                process.Kill();
            }
        }
    }

    private static async Task<byte[]> ReadLimitedOutputAsync(Stream source, CancellationToken cancellationToken)
    {
        using var captured = new MemoryStream();
        var buffer = new byte[16 * 1024];
        while (await source.ReadAsync(buffer, cancellationToken) is var read and > 0)
            await captured.WriteAsync(buffer.AsMemory(0, (int)Math.Min(read, MaxOutputBytes - captured.Length)), cancellationToken);
        return captured.ToArray();
    }
}
