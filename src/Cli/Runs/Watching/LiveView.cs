using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Spectre.Console;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>
/// Shows a session on a terminal. Output and events scroll, while the step list stays at the bottom and is redrawn on each event.
/// </summary>
internal sealed class LiveView : WatchView
{
    /// <summary>The minimum terminal height for the live display. Pseudo-terminals on CI machines often report a height of 0 or 1.</summary>
    internal const int LeastHeight = 5;

    private readonly IAnsiConsole _console;
    private readonly WatchedRun _run;
    private readonly LineView _lines;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _display;
    private LiveDisplayContext? _live;
    private int _at;

    internal LiveView(ApiCall call, WatchedRun run)
    {
        _console = call.Printer.Console;
        _run = run;
        _at = run.Steps.FirstOrDefault(s => s.State is not ("succeeded" or "skipped"))?.Number ?? 1;
        _lines = new LineView(Above, Above, run);
        _display = _console.Live(Steps()).Overflow(VerticalOverflow.Ellipsis).StartAsync(async context =>
        {
            _live = context;
            context.Refresh();
            await _closed.Task;
        });
    }

    internal override void Remark(string text) => Above(text);

    internal override void Tell(string text) => Above(text);

    internal override void Show(JsonElement envelope)
    {
        _lines.Show(envelope);
        _at = (int)(envelope.Number("step_number") ?? _at);
        if (envelope.Text("event") != "execution.step.output") _live?.UpdateTarget(Steps());
    }

    internal override async Task CloseAsync()
    {
        if (_closed.Task.IsCompleted) return;
        await _lines.CloseAsync();
        _live?.UpdateTarget(Steps());
        _closed.TrySetResult();
        await _display;
    }

    // Prints text above the live display. Spectre moves the display down but overwrites its first lines without clearing them, and loses
    // text that it wraps itself. So wrap each line here and pad it to the full width.
    private void Above(string text)
    {
        var width = Math.Max(_console.Profile.Width - 1, 1);
        foreach (var row in WrappedLine.Of(SafeText.Line(text), width))
            _console.WriteLine(row + new string(' ', Math.Max(width - WrappedLine.Cells(row), 0)));
    }

    private Rows Steps()
    {
        var table = new Table().Border(TableBorder.None).HideHeaders().Collapse();
        table.AddColumn(new TableColumn("")).AddColumn(new TableColumn("")).AddColumn(new TableColumn("")).AddColumn(new TableColumn(""));
        List<WatchedStep> steps = [.. _run.Steps];
        var window = StepWindow.Of(steps, _at, _console.Profile.Height);
        var place = window.Shown.Count < steps.Count ? $", step {_at} of {steps.Count}" : "";
        var title = $"run {_run.Id} {StateNames.FormatRun(_run.State)}{(_run.Worker.Length > 0 ? " on " + _run.Worker : "")}{place}";
        AddCount(table, window.Before);
        foreach (var step in window.Shown)
        {
            var (mark, style) = Mark(step.State);
            table.AddRow(
                Cell(mark, style),
                Cell(step.Number.ToString(CultureInfo.InvariantCulture), Style.Plain),
                Cell(step.Name, Style.Plain),
                Cell(Outcome(step), style));
        }
        AddCount(table, window.Behind);
        return new Rows(new Text(SafeText.Line(title), new Style(decoration: Decoration.Bold)), table);
    }

    private static void AddCount(Table table, string count)
    {
        if (count.Length > 0) table.AddRow(Cell("", Style.Plain), Cell("...", Style.Plain), Cell(count, Style.Plain), Cell("", Style.Plain));
    }

    private static Text Cell(string text, Style style) => new(SafeText.Line(text), style);

    private static string Outcome(WatchedStep step)
    {
        var outcome = step.State switch
        {
            "succeeded" => Took.Text(step.Milliseconds),
            "failed" => step.Reason.Length > 0 ? $"failed: {step.Reason}" : "failed",
            "pending" => "",
            var state => StateNames.FormatStep(state),
        };
        return string.Join(", ", new[] { outcome, step.HostCount() }.Where(part => part.Length > 0));
    }

    private static (string Mark, Style Style) Mark(string state) => state switch
    {
        "succeeded" => ("✓", new Style(Color.Green)),
        "failed" => ("✗", new Style(Color.Red)),
        "running" => ("●", new Style(Color.Blue)),
        "awaiting_approval" => ("?", new Style(Color.Yellow)),
        "rolled_back" => ("↩", new Style(Color.Yellow)),
        _ => ("·", new Style(decoration: Decoration.Dim)),
    };
}
