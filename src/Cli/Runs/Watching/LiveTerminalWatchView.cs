using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Spectre.Console;

namespace Cavra.Actors.Cli.Runs.Watching;

/// <summary>
/// Shows a session on a terminal. Output and events scroll, while the step list stays at the bottom and is redrawn on each event. The past
/// events of a large run are written in batches, because redrawing the list for each of them would take minutes.
/// </summary>
internal sealed class LiveTerminalWatchView : SessionWatchView
{
    /// <summary>The minimum terminal height for the live display. Pseudo-terminals on CI machines often report a height of 0 or 1.</summary>
    internal const int MinHeight = 5;

    private const int BatchLength = 32 * 1024;

    private readonly StringBuilder _pendingText = new();
    private readonly IAnsiConsole _console;
    private readonly WatchedSession _run;
    private readonly PlainTextWatchView _textView;
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _display;
    private LiveDisplayContext? _live;
    private int _currentStep;
    private bool _isListOutdated;

    internal LiveTerminalWatchView(ApiCommandContext call, WatchedSession run)
    {
        _console = call.Printer.Console;
        _run = run;
        _currentStep = run.Steps.FirstOrDefault(s => s.State is not ("succeeded" or "skipped"))?.Number ?? 1;
        _textView = new PlainTextWatchView(AppendLine, AppendLine, run);
        _display = _console.Live(BuildStepList()).Overflow(VerticalOverflow.Ellipsis).StartAsync(async context =>
        {
            _live = context;
            context.Refresh();
            await _closed.Task;
        });
    }

    internal override void PrintStatus(string text)
    {
        AppendLine(text);
        WritePendingText();
    }

    internal override void PrintGuidance(string text) => PrintStatus(text);

    internal override void PrintEvent(SessionEvent envelope)
    {
        _textView.PrintEvent(envelope);
        _currentStep = (int)(envelope.StepNumber ?? _currentStep);
        _isListOutdated |= envelope.Event != "execution.step.output";
        if (_run.IsCatchingUp && _pendingText.Length < BatchLength) return;
        WritePendingText();
        if (_isListOutdated) _live?.UpdateTarget(BuildStepList());
        _isListOutdated = false;
    }

    internal override async Task CloseAsync()
    {
        if (_closed.Task.IsCompleted) return;
        await _textView.CloseAsync();
        WritePendingText();
        _live?.UpdateTarget(BuildStepList());
        _closed.TrySetResult();
        await _display;
    }

    // When text is written above the live display, Spectre moves the display down but overwrites its first lines without clearing them.
    // It also loses text that it wraps itself. So wrap each line here and pad it to the full width.
    private void AppendLine(string text)
    {
        var width = Math.Max(_console.Profile.Width - 1, 1);
        var rows = TerminalLineWrapper.WrapLine(TerminalTextEscaper.EscapeLine(text), width);
        // A status message can arrive from another thread.
        lock (_pendingText)
        {
            foreach (var row in rows)
                _pendingText.Append(row).Append(' ', Math.Max(width - TerminalLineWrapper.GetDisplayWidth(row), 0)).Append('\n');
        }
    }

    private void WritePendingText()
    {
        lock (_pendingText)
        {
            if (_pendingText.Length > 0) _console.Write(new Text(_pendingText.ToString()));
            _pendingText.Clear();
        }
    }

    private Rows BuildStepList()
    {
        var table = new Table().Border(TableBorder.None).HideHeaders().Collapse();
        table.AddColumn(new TableColumn("")).AddColumn(new TableColumn("")).AddColumn(new TableColumn("")).AddColumn(new TableColumn(""));
        List<WatchedStep> steps = [.. _run.Steps];
        var window = VisibleStepWindow.CreateAroundStep(steps, _currentStep, _console.Profile.Height);
        var position = _run.IsNumbered && window.VisibleSteps.Count < steps.Count ? $", step {_currentStep} of {steps.Count}" : "";
        var title =
            $"run {_run.Id} {StateNameFormatter.FormatSessionState(_run.State)}{(_run.WorkerId.Length > 0 ? " on " + _run.WorkerId : "")}{position}";
        AddHiddenStepsRow(table, window.PrecedingSummary);
        foreach (var step in window.VisibleSteps.Where(step => StepTablePrinter.HasOwnRow(step.IsGenerated, step.State)))
        {
            var (icon, style) = GetStateIcon(step.State);
            table.AddRow(
                CreateCell(icon, style),
                CreateCell(_run.IsNumbered ? step.Number.ToString(CultureInfo.InvariantCulture) : "", Style.Plain),
                CreateCell(step.Label.Length > 0 ? step.Label : step.Name, Style.Plain),
                CreateCell(FormatOutcome(step), style));
        }
        AddHiddenStepsRow(table, window.FollowingSummary);
        return new Rows(new Text(TerminalTextEscaper.EscapeLine(title), new Style(decoration: Decoration.Bold)), table);
    }

    private static void AddHiddenStepsRow(Table table, string summary)
    {
        if (summary.Length > 0)
            table.AddRow(CreateCell("", Style.Plain), CreateCell("...", Style.Plain), CreateCell(summary, Style.Plain), CreateCell("", Style.Plain));
    }

    private static Text CreateCell(string text, Style style) => new(TerminalTextEscaper.EscapeLine(text), style);

    private static string FormatOutcome(WatchedStep step)
    {
        var outcome = step.State switch
        {
            "succeeded" => ElapsedTimeFormatter.FormatMilliseconds(step.DurationMs),
            "failed" => step.Reason.Length > 0 ? $"failed: {step.Reason}" : "failed",
            "pending" => "",
            var state => StateNameFormatter.FormatStepState(state),
        };
        return string.Join(", ", new[] { outcome, step.FormatHostProgress() }.Where(part => part.Length > 0));
    }

    private static (string Mark, Style Style) GetStateIcon(string state) => state switch
    {
        "succeeded" => ("✓", new Style(Color.Green)),
        "failed" => ("✗", new Style(Color.Red)),
        "running" => ("●", new Style(Color.Blue)),
        "awaiting_approval" => ("?", new Style(Color.Yellow)),
        "rolled_back" => ("↩", new Style(Color.Yellow)),
        _ => ("·", new Style(decoration: Decoration.Dim)),
    };
}
