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
internal sealed class ServiceBroker : IAsyncDisposable
{
    internal const int Port = 61984;
    private const int MostArguments = 64;
    private const int MostBytes = 16 * 1024;
    private const int MostAnswer = 1024 * 1024;
    private const int Refused = 4;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AskLimit = TimeSpan.FromSeconds(5);

    // A unit may take 90 s to stop and another 90 s to start (systemd's `DefaultTimeoutStartSec`).
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(200);
    private readonly string _program;
    private readonly ImmutableArray<string> _units;
    private readonly Socket _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    private ServiceBroker(string program, ImmutableArray<string> units, Socket listener)
    {
        (_program, _units, _listener) = (program, units, listener);
        _serving = Serve();
    }

    /// <summary>
    /// The <c>systemctl</c> command that was abandoned before it finished and that the service manager is still carrying out. Null if there
    /// is none.
    /// </summary>
    internal string? GoesOn { get; private set; }

    /// <summary>
    /// The script that replaces <c>systemctl</c> in the sandbox. The broker responds with the exit code and the lengths of standard output
    /// and standard error, followed by their content.
    /// </summary>
    internal static string Script { get; } = $$"""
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
    internal static async Task<ServiceBroker> Open(int child, string program, ImmutableArray<string> units) =>
        new(program, units, (await NetworkNamespace.Listen(child, [new IPEndPoint(IPAddress.Loopback, Port)]))[0]);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _serving;
        _stop.Dispose();
    }

    /// <summary>Handles requests one at a time, because the order of a step's <c>systemctl</c> calls matters.</summary>
    private async Task Serve()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                using var asking = await _listener.AcceptAsync(_stop.Token);
                await Answer(asking);
            }
            catch (Exception error) when (error is OperationCanceledException or SocketException or ObjectDisposedException or IOException)
            {
                // The step finished, its script was killed during a request, or no file descriptor is free. Delay to avoid a busy loop.
                await Task.Delay(Pause, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task Answer(Socket asking)
    {
        var arguments = await Read(asking);
        var refusal = arguments is null ? "the service broker received an invalid request" : ServiceRequests.Refusal(arguments, _units);
        var (code, output, error) = refusal is null ? await Call(arguments!) : (Refused, [], Encoding.UTF8.GetBytes(refusal + "\n"));
        var head = string.Create(CultureInfo.InvariantCulture, $"{code} {output.Length} {error.Length}\n");
        byte[] answer = [.. Encoding.ASCII.GetBytes(head), .. output, .. error];
        await Send(asking, answer);
    }

    private async Task Send(Socket asking, ReadOnlyMemory<byte> answer)
    {
        while (!answer.IsEmpty)
            answer = answer[await asking.SendAsync(answer, _stop.Token)..];
        asking.Shutdown(SocketShutdown.Send);
    }

    /// <summary>
    /// Reads a request: the argument count and then each argument, all NUL-terminated. Returns null if the request is malformed.
    /// </summary>
    private async Task<List<string>?> Read(Socket asking)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        limit.CancelAfter(AskLimit);
        var buffer = new byte[MostBytes];
        for (var length = 0; length < buffer.Length;)
        {
            var read = await asking.ReceiveAsync(buffer.AsMemory(length), limit.Token);
            if (read == 0)
                return null;
            length += read;
            if (buffer[length - 1] != 0)
                continue;
            var parts = Encoding.UTF8.GetString(buffer, 0, length - 1).Split('\0');
            if (
                !int.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                || count > MostArguments
                || parts.Length > count + 1
            )
                return null;
            if (parts.Length == count + 1)
                return [.. parts.Skip(1)];
        }

        return null;
    }

    private async Task<(int Code, byte[] Output, byte[] Error)> Call(List<string> arguments)
    {
        var start = new ProcessStartInfo(_program, arguments)
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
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
            start.Environment[name] = value;
        using var process = Process.Start(start) ?? throw new IOException($"{_program} did not start");
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        limit.CancelAfter(CallLimit);
        try
        {
            process.StandardInput.Close();
            var output = ReadBounded(process.StandardOutput.BaseStream, limit.Token);
            var error = ReadBounded(process.StandardError.BaseStream, limit.Token);
            await process.WaitForExitAsync(limit.Token);
            return (process.ExitCode, await output, await error);
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            return (Refused, [], Encoding.UTF8.GetBytes($"systemctl did not respond within {CallLimit.TotalSeconds:0} s\n"));
        }
        finally
        {
            if (!process.HasExited)
            {
                if (ServiceRequests.Changes(arguments))
                    GoesOn = ShellQuoting.FormatCommand(["systemctl", .. arguments]);
                process.Kill();
            }
        }
    }

    private static async Task<byte[]> ReadBounded(Stream source, CancellationToken cancellationToken)
    {
        using var kept = new MemoryStream();
        var buffer = new byte[16 * 1024];
        while (await source.ReadAsync(buffer, cancellationToken) is var read and > 0)
            await kept.WriteAsync(buffer.AsMemory(0, (int)Math.Min(read, MostAnswer - kept.Length)), cancellationToken);
        return kept.ToArray();
    }
}
