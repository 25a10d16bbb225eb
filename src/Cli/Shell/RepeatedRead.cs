using System.Text.RegularExpressions;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Cli.Shell;

/// <summary>A <c>top</c> or <c>watch</c>, as a read that the CLI repeats.</summary>
internal sealed record RepeatedRead(string Command, TimeSpan Interval)
{
    private const int MaxRepetitions = 150;
    private const double DefaultSeconds = 2;

    /// <summary>Returns null for any other line.</summary>
    internal static RepeatedRead? Parse(string line)
    {
        if (new TypedLine(line).Calls is [{ Program: "top" } top] && !InteractiveProgramFinder.HasOption(top, 'b', "--batch"))
            return new(line.Insert(top.Words[^1].End, " -b -n 1") + " | head -n 22", TimeSpan.FromSeconds(DefaultSeconds));
        if (WatchRegex.Match(line) is not { Success: true } watch || new TypedLine(line).Calls.Count != 1)
            return null;
        // Like watch itself, pass the joined words to a shell.
        var rest = watch.Groups["command"].Value;
        var words = new TypedLine(rest).Words.ToList();
        var command = words.TrueForAll(word => word.IsLiteral) ? string.Join(' ', words.Select(word => word.Text)) : rest.Trim('"');
        var seconds = double.TryParse(watch.Groups["seconds"].Value, CultureInfo.InvariantCulture, out var given) ? given : DefaultSeconds;
        return new(watch.Groups["sudo"].Value + command, TimeSpan.FromSeconds(Math.Clamp(seconds, 1, 3600)));
    }

    internal async Task<LineResult> RunAsync(ApiCommandContext call, HostShell shell, QueuedChange line)
    {
        var repetition = shell.CreateLine(line.Label + Actors.Runbooks.AdHocCommand.HelperComment, line.Shell!);
        var isFree = (await shell.Submitter.PreviewAsync(call, QueuedChange.Combine([repetition]))).Steps[^1].Gate.Automatic;
        for (var count = 0; count < MaxRepetitions; count++)
        {
            await call.Context.Out.WriteAsync("\e[H\e[2J");
            call.Printer.PrintStatus($"every {Interval.TotalSeconds}s: {line.Label}  (q or Ctrl-C ends it)");
            var result = await shell.Runner.ReadAsync(call, count == 0 ? line : repetition);
            if (!isFree && !shell.Runner.HasGrant)
            {
                call.Printer.PrintStatus("not repeated, because each time would need an approval");
                return result;
            }
            if (await shell.Runner.Reader!.WaitForKeyAsync(Interval, call.CancellationToken))
                break;
        }
        return LineResult.Ok;
    }

    private static BoundedRegex WatchRegex => field ??= new(
        @"\A(?<sudo>sudo +)?watch +((-[dtc]*n *|--interval[ =]+)(?<seconds>[0-9.]+) +|(-[dtc]+|--differences|--no-title|--color|--) +)*(?<command>[^-].*)\z",
        RegexOptions.ExplicitCapture);
}
