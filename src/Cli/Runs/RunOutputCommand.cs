using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;

namespace Cavra.Actors.Cli.Runs;

/// <summary>The result of <c>cavra run output -o json</c>.</summary>
internal sealed record SavedStepOutput(long SessionId, int StepNumber, string Stream, string? Host, string Output, bool Truncated);

/// <summary>Implements <c>cavra run output</c>, which prints the full saved output of a step.</summary>
internal static class RunOutputCommand
{
    private const int PageBytes = 1 << 20;

    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var step = new Option<int>("--step", "-s")
        {
            Description = "Step number",
            Required = true,
            HelpName = "N",
        };
        var stream = new Option<string>("--stream")
        {
            Description = "Output stream",
            DefaultValueFactory = _ => "all",
            HelpName = "stdout|stderr|all",
        };
        stream.AcceptOnlyFromAmong("stdout", "stderr", "all");
        var host = new Option<string?>("--host") { Description = "Show only the output from this host", HelpName = "NAME" };
        var command = new Command(
            "output",
            "Print a step's output, with secrets redacted\n"
                + "Control characters are escaped when the output goes to a terminal, but not when it is redirected to a file or pipe."
        )
        {
            id,
            step,
            stream,
            host,
        };
        return command.WithApiHandler(context, "operator", call =>
            PrintStepOutputAsync(context, call, call.GetValue(id), call.GetValue(step), call.GetValue(stream)!, call.GetValue(host)));
    }

    private static async Task<int> PrintStepOutputAsync(
        CliContext context, ApiCommandContext call, long id, int step, string stream, string? hostFilter)
    {
        var jsonOutput = call.Printer.IsJson ? new StringBuilder() : null;
        var output = call.Client.Executions[id].Steps[step].Output;
        Task<byte[]> GetPageAsync(long offset) =>
            output.GetAsync(new() { Stream = stream, Host = hostFilter, Offset = offset, Limit = PageBytes }, call.CancellationToken);
        await ReadOutputPagesAsync(GetPageAsync, text =>
        {
            if (jsonOutput is null) WriteOutput(context, text);
            else jsonOutput.Append(text);
        });
        var (isTruncated, hostCount) = await GetOutputMetadataAsync(call, id, step);
        if (jsonOutput is not null)
        {
            var result = new SavedStepOutput(id, step, stream, hostFilter, jsonOutput.ToString(), isTruncated);
            call.Printer.PrintJson(ApiValue.Serialize(result, RunJsonContext.Default.SavedStepOutput));
            return ExitCodes.Ok;
        }

        await context.Out.FlushAsync(call.CancellationToken);
        if (isTruncated) call.Printer.PrintStatus($"the output of step {step} exceeded the size limit and was truncated");
        if (hostFilter is null && hostCount > 1)
            call.Printer.PrintStatus($"showing interleaved output from {hostCount} hosts; to see one host, add --host NAME");
        return ExitCodes.Ok;
    }

    private static async Task ReadOutputPagesAsync(Func<long, Task<byte[]>> getPage, Action<string> write)
    {
        var decoder = new UTF8Encoding(false).GetDecoder();
        var characters = new char[PageBytes + 1];
        for (long offset = 0; ;)
        {
            var bytes = await getPage(offset);
            for (var index = 0; index < bytes.Length; index += PageBytes)
            {
                var count = decoder.GetChars(bytes.AsSpan(index, Math.Min(PageBytes, bytes.Length - index)), characters, flush: false);
                write(new string(characters, 0, count));
            }
            offset += bytes.Length;
            if (bytes.Length < PageBytes) return;
        }
    }

    /// <summary>
    /// Returns whether the output was truncated and how many hosts the step has. Errors are ignored because the output itself has already
    /// been fetched.
    /// </summary>
    private static async Task<(bool IsCut, int Hosts)> GetOutputMetadataAsync(ApiCommandContext call, long sessionId, int step)
    {
        try
        {
            var session = await call.Client.Executions[sessionId].GetAsync(call.CancellationToken);
            var hosts = session.Steps.FirstOrDefault(s => s.StepNumber == step)?.Hosts.Count ?? 0;
            return (session.Outputs.GetValueOrDefault(step.ToString(CultureInfo.InvariantCulture)) is { Truncated: true }, hosts);
        }
        catch (CliFailureException)
        {
            return (false, 0);
        }
    }

    private static void WriteOutput(CliContext context, string text) =>
        context.Out.Write(context.IsTerminal ? TerminalTextEscaper.EscapeMultiline(text) : text);
}
