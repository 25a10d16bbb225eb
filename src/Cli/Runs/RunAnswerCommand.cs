using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run answer</c>, which answers the question in a manual step.</summary>
internal static class RunAnswerCommand
{
    private const string Description =
        "Answer the question in a manual step\nA manual step waits until a person performs a task or answers a question.";

    internal static Command Create(CliContext context)
    {
        var id = RunCommands.CreateIdArgument();
        var answer = new Option<string?>("--answer", "-a")
        {
            Description = "Answer to submit (optional if the question has only one possible answer)",
            HelpName = "TEXT",
        };
        var step = new Option<int?>("--step", "-s") { Description = "Step number (default: the step that is waiting for an answer)", HelpName = "N" };
        var question = new Option<long?>("--question")
        {
            Description = "Submit the answer only if the question with this ID is still open",
            HelpName = "ID",
        };
        var value = new Option<string[]>("--value")
        {
            Description = "Name and value of a field that the question asks you to fill in (repeatable)",
            HelpName = "NAME=VALUE",
        };
        var couldNot = new Option<string?>("--could-not")
        {
            Description = "Report that you could not complete the step, and explain why. The step is marked as failed.",
            HelpName = "TEXT",
        };
        var notes = new Option<string?>("--notes") { Description = "Comment to record with the answer", HelpName = "TEXT" };
        var command = new Command("answer", Description) { id, answer, step, question, value, couldNot, notes };
        return command.WithApiHandler(context, "operator", async call =>
        {
            var values = (call.GetValue(value) ?? []).Select(ParseNameValuePair).ToList();
            var (stepNumber, questionId) = await SelectQuestionAsync(call, call.GetValue(id), call.GetValue(step), call.GetValue(question));
            var request = new AnswerRequest
            {
                StepNumber = stepNumber,
                QuestionId = questionId,
                Answer = call.GetValue(answer),
                CouldNot = call.GetValue(couldNot),
                Notes = call.GetValue(notes),
                Values = values,
            };
            var session = await call.Client.Executions[call.GetValue(id)].Answer.PostAsync(
                request, new() { View = BriefResponseReader.GetCommandView(call) }, call.CancellationToken);
            return call.Printer.PrintResponse(session, () => RunShowCommand.PrintSession(call, session));
        });
    }

    /// <summary>Prints the question that a paused run is waiting on, and the commands that answer it.</summary>
    /// <returns>Whether the run has an open question.</returns>
    internal static bool PrintOpenQuestion(CliOutputPrinter printer, SessionView session)
    {
        if (FindStepAwaitingAnswer(session) is not { } step)
            return false;
        var question = GetQuestion(step);
        var label = HasPendingRollback(step) ? "rollback of step" : "step";
        printer.PrintLine(
            $"--- {label} {step.StepNumber} asks{(question.By is { Length: > 0 } assignee ? " " + assignee : "")}");
        printer.PrintIndented(question.Text);
        foreach (var value in question.Values)
            printer.PrintLine($"  {value.Name}{(value.Required ? " (required)" : "")}: {value.Description}");
        var values = string.Concat(question.Values.Select(v => $" --value {v.Name}=..."));
        var command = FormatAnswerCommand(session, step);
        printer.PrintLine("answer with one of:");
        foreach (var answer in question.Answers.DefaultIfEmpty())
            printer.PrintLine($"  {command}{(answer is null ? "" : $" --answer {ShellQuoting.Quote(answer)}")}{values}");
        printer.PrintLine($"  {command} --could-not REASON");
        return true;
    }

    /// <summary>
    /// Returns the CLI command that answers the open question of <paramref name="step"/>. The command includes the question ID, so it
    /// cannot answer a later question.
    /// </summary>
    internal static string FormatAnswerCommand(SessionView session, StepView step) =>
        $"{CliExecutable.Name} run answer {session.SessionId} --step {step.StepNumber}"
        + (session.QuestionId is { } question ? $" --question {question}" : "");

    private static bool HasPendingRollback(StepView step) => step.Rollback.State == "pending";

    /// <summary>
    /// Returns the step whose question the paused run is waiting on: a pending manual rollback, or else the next step if it is manual.
    /// Returns null if there is none, or if the run failed and first needs an operator action.
    /// </summary>
    internal static StepView? FindStepAwaitingAnswer(SessionView session)
    {
        if (session.State != "paused") return null;
        if (session.Steps.FirstOrDefault(HasPendingRollback) is { } rollbackStep) return rollbackStep;
        if (session.Reason is { Length: > 0 }) return null;
        var next = session.Steps.FirstOrDefault(step =>
            step.StepNumber >= (session.CurrentStep ?? 1)
                && step.State is "pending" or "approved" or "awaiting_approval");
        return next is { Ask.Exists: true } ? next : null;
    }

    /// <summary>A person who names no question confirms the open one, because it may not be the one that they have read.</summary>
    private static async Task<(long Step, long? Question)> SelectQuestionAsync(ApiCommandContext call, long id, int? step, long? question)
    {
        if (step is { } named)
            return (named, question);
        var session = await BriefResponseReader.GetRunAsync(call, id);
        var open = FindStepAwaitingAnswer(session) ?? throw new CliFailureException($"run {id} is not waiting for an answer.");
        if (question is null && !call.Printer.IsJson && TerminalPrompt.CanAskPlainly(call.Context))
        {
            call.Printer.PrintIndented(GetQuestion(open).Text);
            if (!await TerminalPrompt.ConfirmAsync(call.Context, $"Answer this question of step {open.StepNumber}?", call.CancellationToken))
                throw new CliFailureException("no answer was sent.");
        }

        return (open.StepNumber, question ?? session.QuestionId);
    }

    private static StepQuestion GetQuestion(StepView step) => HasPendingRollback(step) ? step.Rollback.Ask : step.Ask;

    private static KeyValuePair<string, ApiValue> ParseNameValuePair(string text) => text.Split('=', 2) is [{ Length: > 0 } name, var value]
        ? new(name, value)
        : throw new CliFailureException($"'{text}' must have the format NAME=VALUE.", ExitCodes.Usage);
}
