using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Lists a job's changes, and lets the requester choose which ones to undo.</summary>
/// <param name="ask">Returns the answer to a question, or null at the end of the input.</param>
internal sealed class UndoQuestion(ApiCommandContext call, Func<string, Task<string?>> ask)
{
    private const string Question = "Enter to undo the checked changes, numbers to check or uncheck, or all: ";

    private readonly HashSet<string> _added = new(StringComparer.Ordinal);
    private readonly HashSet<string> _leftOut = new(StringComparer.Ordinal);

    /// <summary>Adds the selection to the request.</summary>
    internal async Task SelectAsync(JobUndoRequest request)
    {
        var offer = await PreviewAsync(request);
        var changes = ListChanges(offer);
        var hasChoice = changes.Exists(change => change.CanSwitch) && changes is not [{ IsSelected: true }];
        if (call.IsInteractive && hasChoice)
            changes = await ChooseAsync(request, changes);
        request.AlsoUndo = _added;
        request.LeaveOut = _leftOut.Count > 0 ? _leftOut : null;
        if (changes.Exists(change => change.IsSelected))
            return;
        if (!call.IsInteractive || !hasChoice)
            JobUndoStarter.PrintRemaining(call, offer.NotUndone);
        var advice = call.IsInteractive || !hasChoice ? "" : $" To select one: {CliExecutable.Name} run undo --all TICKET --only RUN";
        throw CliFailureException.WithCode(ApiError.NothingToUndo, $"No change is left or selected for this undo.{advice}");
    }

    private static List<Change> ListChanges(UndoOffer offer) =>
        [.. offer.Changes.Select(change => new Change(change.SelectionId, change.IsSelected, Describe(change), change.Detail))];

    private static string Describe(UndoChoice change)
    {
        string[] parts = [change.ChangedAt.ToLocalTimeText(), RangeListFormatter.FormatNames(change.Targets), change.Name];
        return string.Join("  ", change.ChangedAt is null ? [change.Name] : parts.Where(part => part.Length > 0));
    }

    /// <summary>Returns the changes to switch, or null if the answer names something else.</summary>
    private static List<Change>? Parse(string answer, List<Change> choices)
    {
        if (answer.Trim() is "a" or "all")
            return choices.FindAll(change => !change.IsSelected);
        var switched = new List<Change>();
        foreach (var word in answer.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries))
        {
            if (!int.TryParse(word, CultureInfo.InvariantCulture, out var number) || choices.ElementAtOrDefault(number - 1) is not { } choice)
                return null;
            switched.Add(choice);
        }

        return switched;
    }

    private Task<UndoOffer> PreviewAsync(JobUndoRequest request)
    {
        var preview = new UndoPreviewRequest
        {
            TicketId = request.TicketId,
            SessionIds = request.SessionIds,
            AlsoUndo = _added,
            LeaveOut = _leftOut.Count > 0 ? _leftOut : null,
        };
        return call.Client.Executions.Undo.Preview.PostAsync(preview, call.CancellationToken);
    }

    /// <summary>Shows the list again after each answer, because one change can select or protect others.</summary>
    private async Task<List<Change>> ChooseAsync(JobUndoRequest request, List<Change> changes)
    {
        while (true)
        {
            var choices = changes.FindAll(change => change.CanSwitch);
            foreach (var change in changes)
                Print(change, choices.IndexOf(change) + 1);
            var switched = await ReadAnswerAsync(choices);
            if (switched.Count == 0)
                return changes;
            switched.ForEach(Switch);
            changes = ListChanges(await PreviewAsync(request));
        }
    }

    private async Task<List<Change>> ReadAnswerAsync(List<Change> choices)
    {
        while (await ask(Question) is { } answer)
        {
            if (Parse(answer, choices) is { } switched)
                return switched;
        }

        throw new CliFailureException("no answer was given, so nothing was changed.", ExitCodes.Usage);
    }

    private void Switch(Change change)
    {
        var (from, to) = change.IsSelected ? (_added, _leftOut) : (_leftOut, _added);
        from.Remove(change.Id);
        to.Add(change.Id);
    }

    private void Print(Change change, int number)
    {
        var box = change.IsSelected ? "[x]" : "[ ]";
        var label = change.CanSwitch ? $"{number}." : "  ";
        var detail = change.Detail.Length > 0 ? $"  ({change.Detail})" : "";
        call.Printer.PrintStatus($"{box} {label} {change.Text}{detail}");
    }

    private sealed record Change(string Id, bool IsSelected, string Text, string Detail)
    {
        public bool CanSwitch => Id.Length > 0;
    }
}
