using System.CommandLine;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run output</c>, which prints the full saved output of a step.</summary>
internal static class RunOutput
{
    private const int PageBytes = 1 << 20;

    internal static Command Create(CliContext context)
    {
        var id = RunCommands.Id();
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
            "Print a step's output, with secrets redacted\nControl characters are escaped on a terminal, but not in a file or pipe."
        )
        {
            id,
            step,
            stream,
            host,
        };
        return command.Acting(context, "viewer", async call =>
        {
            var json = call.Printer.Json ? new StringBuilder() : null;
            var path = RunCommands.Path(call.Value(id), $"/steps/{call.Value(step)}/output?stream={call.Value(stream)}");
            var only = call.Value(host);
            await ReadAsync(call, only is null ? path : $"{path}&host={Uri.EscapeDataString(only)}", text =>
            {
                if (json is null) Write(context, text);
                else json.Append(text);
            });
            var (isCut, hosts) = await AboutAsync(call, call.Value(id), call.Value(step));
            if (json is not null)
            {
                using var document = JsonDocument.Parse(new JsonObject
                {
                    ["session_id"] = call.Value(id),
                    ["step_number"] = call.Value(step),
                    ["stream"] = call.Value(stream),
                    ["host"] = only,
                    ["output"] = json.ToString(),
                    ["truncated"] = isCut,
                }.ToJsonString());
                call.Printer.Document(document.RootElement);
                return ExitCodes.Ok;
            }

            await context.Out.FlushAsync(call.Stop);
            if (isCut) call.Printer.Remark($"the output of step {call.Value(step)} exceeded the size limit and was truncated");
            if (only is null && hosts > 1) call.Printer.Remark($"showing interleaved output from {hosts} hosts; to see one host, add --host NAME");
            return ExitCodes.Ok;
        });
    }

    private static async Task ReadAsync(ApiCall call, string path, Action<string> write)
    {
        var decoder = new UTF8Encoding(false).GetDecoder();
        var characters = new char[PageBytes + 1];
        for (long offset = 0; ;)
        {
            var bytes = await call.Api.BytesAsync($"{path}&offset={offset}&limit={PageBytes}", call.Stop);
            for (var at = 0; at < bytes.Length; at += PageBytes)
            {
                var count = decoder.GetChars(bytes.AsSpan(at, Math.Min(PageBytes, bytes.Length - at)), characters, flush: false);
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
    private static async Task<(bool IsCut, int Hosts)> AboutAsync(ApiCall call, long run, int step)
    {
        try
        {
            var session = await call.Api.GetAsync(RunCommands.Path(run), call.Stop);
            var hosts = session.Items("steps").FirstOrDefault(s => s.Number("step_number") == step).Items("hosts").Count();
            return (session.IsTrue($"outputs.{step}.truncated"), hosts);
        }
        catch (CliFailureException)
        {
            return (false, 0);
        }
    }

    private static void Write(CliContext context, string text) => context.Out.Write(context.IsTerminal ? SafeText.Block(text) : text);
}
