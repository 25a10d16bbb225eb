using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Shows what an undo offers, and lets the requester add the changes that it leaves unselected.</summary>
/// <param name="ask">Returns the answer to a question, or null at the end of the input.</param>
internal sealed class UndoQuestion(ApiCommandContext call, Func<string, Task<string?>> ask)
{
    /// <summary>Returns the value of <c>also_undo</c>, or null for a server that does not know it.</summary>
    internal async Task<List<string>?> SelectAsync(JobUndoRequest request)
    {
        if (await FindOfferAsync(request) is not { } offer)
            return null;
        var choices = offer.NotUndone.Where(change => change.SelectionId.Length > 0).DistinctBy(change => change.SelectionId).Reverse().ToList();
        var selected = call.IsInteractive && choices.Count > 0 ? await ChooseAsync(offer, choices) : [];
        if (offer.Undone.Count + selected.Count > 0)
            return selected.ConvertAll(change => change.SelectionId);
        JobUndoStarter.PrintRemaining(call, call.IsInteractive ? offer.NotUndone.Where(change => change.SelectionId.Length == 0) : offer.NotUndone);
        var advice = call.IsInteractive || choices.Count == 0 ? "" : $" To select one: {CliExecutable.Name} run undo --all TICKET --only RUN";
        throw CliFailureException.WithCode(ApiError.NothingToUndo, $"No change is left or selected for this undo.{advice}");
    }

    private static List<RemainingChange>? Parse(string answer, List<RemainingChange> choices)
    {
        if (answer.Trim() is "a" or "all")
            return choices;
        var selected = new List<RemainingChange>();
        foreach (var word in answer.Split([' ', ','], StringSplitOptions.RemoveEmptyEntries))
        {
            if (!int.TryParse(word, CultureInfo.InvariantCulture, out var number) || choices.ElementAtOrDefault(number - 1) is not { } choice)
                return null;
            selected.Add(choice);
        }

        return selected;
    }

    private async Task<UndoOffer?> FindOfferAsync(JobUndoRequest request)
    {
        try
        {
            var preview = new UndoPreviewRequest { TicketId = request.TicketId, SessionIds = request.SessionIds };
            return await call.Client.Executions.Undo.Preview.PostAsync(preview, call.CancellationToken);
        }
        catch (CliFailureException error) when (error.Details.Status is 404 or 405)
        {
            // If the runs are missing instead of the route, the undo request reports that.
            return null;
        }
    }

    private async Task<List<RemainingChange>> ChooseAsync(UndoOffer offer, List<RemainingChange> choices)
    {
        foreach (var name in offer.Undone)
            call.Printer.PrintStatus($"[x]    {name}");
        foreach (var (index, change) in choices.Index())
            call.Printer.PrintStatus($"[ ] {index + 1}. {change.Name}  ({change.Detail})");
        while (await ask("Also undo (numbers, all, or Enter for none): ") is { } answer)
        {
            if (Parse(answer, choices) is { } selected)
                return selected;
        }

        throw new CliFailureException("no answer was given, so nothing was changed.", ExitCodes.Usage);
    }
}
