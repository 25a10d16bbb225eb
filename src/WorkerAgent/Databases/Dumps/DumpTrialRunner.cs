using Cavra.Actors.Runbooks.Databases.Dumps;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution;
using Cavra.Actors.WorkerAgent.Execution.Commands;

namespace Cavra.Actors.WorkerAgent.Databases.Dumps;

/// <summary>Runs a dump's program before the approval. Its output appears nowhere, and only its errors are kept.</summary>
/// <param name="createInvocation">Prepares the program's sandbox for the given options.</param>
internal sealed class DumpTrialRunner(
    StepCommandRunner commands, TimeProvider time, Func<IEnumerable<DumpOption>, CommandInvocation> createInvocation)
{
    private const int MaxMessageLength = 500;

    /// <summary>A trial that takes longer, as for a huge schema, finds no problem. Rights and versions are checked at its start.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    /// <inheritdoc cref="DumpTrial"/>
    internal async Task<DumpProblem?> RunAsync(IEnumerable<DumpOption> options, Action<string> readLine, CancellationToken cancellationToken)
    {
        var errors = new StringBuilder();
        var invocation = createInvocation(options);
        StepExecutionResult result;
        await using (var pump = new StepOutputPump(KeepErrorsAsync, time, StepOutputPump.DefaultLimitBytes, cancellationToken))
        {
            // Without its plan, the step is a plain command that has no connector, outputs or artifacts.
            var step = invocation.Step with { Planned = null, Uploader = null, Timeout = Timeout, Expect = new(0, null) };
            result = await commands.RunAsync(invocation with { Step = step, Pump = pump, CaptureOutput = ReadLinesAsync }, cancellationToken);
        }

        cancellationToken.ThrowIfCancellationRequested();
        return result is { Reason: StepReason.ExitCode, ExitCode: { } exitCode } ? new(Summarize(errors.ToString()), exitCode) : null;

        ValueTask KeepErrorsAsync(OutputChunk chunk, CancellationToken token)
        {
            if (chunk.Type == "stderr")
                errors.Append(chunk.Data);
            return ValueTask.CompletedTask;
        }

        async Task ReadLinesAsync(Stream output)
        {
            using var reader = new StreamReader(output, leaveOpen: true);
            while (await reader.ReadLineAsync(CancellationToken.None) is { } line)
                readLine(line);
        }
    }

    /// <summary>A failed query follows its error, and can name thousands of tables.</summary>
    private static string Summarize(string errors)
    {
        var lines = errors.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .TakeWhile(line => !line.Contains("was: ", StringComparison.Ordinal));
        var message = string.Join("; ", lines).TrimEnd('.');
        return message[..Math.Min(message.Length, MaxMessageLength)];
    }
}
