using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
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
            var path = RunCommands.GetSessionPath(call.GetValue(id));
            var number = call.GetValue(step) ?? GetAwaitingStepNumber(await BriefResponseReader.GetAsync(call, path));
            var session = await call.Api.PostAsync(
                BriefResponseReader.GetCommandPath(call, path + "/answer"),
                json =>
                {
                    json.WriteNumber("step_number", number);
                    if (call.GetValue(question) is { } questionId) json.WriteNumber("question_id", questionId);
                    if (call.GetValue(answer) is { } answerText) json.WriteString("answer", answerText);
                    if (call.GetValue(couldNot) is { } reason) json.WriteString("could_not", reason);
                    if (call.GetValue(notes) is { } comment) json.WriteString("notes", comment);
                    json.WriteStartObject("values");
                    foreach (var (name, text) in values) json.WriteString(name, text);
                    json.WriteEndObject();
                },
                RunStartCommand.CreateIdempotencyKey(),
                call.CancellationToken);
            return call.Printer.PrintResponse(session, () => RunShowCommand.PrintSession(call, session));
        });
    }

    /// <summary>Prints the question that a paused run is waiting on, and the commands that answer it.</summary>
    /// <returns>Whether the run has an open question.</returns>
    internal static bool PrintOpenQuestion(CliOutputPrinter printer, JsonElement session)
    {
        if (FindStepAwaitingAnswer(session) is not { } step)
            return false;
        var (question, label) = HasPendingRollback(step) ? (step.GetByPath("rollback.ask"), "rollback of step") : (step.GetByPath("ask"), "step");
        printer.PrintLine(
            $"--- {label} {step.GetText("step_number")} asks{(question.GetText("by") is { Length: > 0 } assignee ? " " + assignee : "")}");
        printer.PrintIndented(question.GetText("text"));
        foreach (var value in question.GetItems("values"))
            printer.PrintLine($"  {value.GetText("name")}{(value.IsTrue("required") ? " (required)" : "")}: {value.GetText("description")}");
        var answers = question.GetItems("answers").Select(ApiJsonExtensions.ToDisplayString).ToList();
        var values = string.Concat(question.GetItems("values").Select(v => $" --value {v.GetText("name")}=..."));
        var command = FormatAnswerCommand(session, step);
        printer.PrintLine("answer with one of:");
        foreach (var answer in answers.DefaultIfEmpty())
            printer.PrintLine($"  {command}{(answer is null ? "" : $" --answer {ShellQuoting.Quote(answer)}")}{values}");
        printer.PrintLine($"  {command} --could-not REASON");
        return true;
    }

    /// <summary>
    /// Returns the CLI command that answers the open question of <paramref name="step"/>. The command includes the question ID, so it
    /// cannot answer a later question.
    /// </summary>
    internal static string FormatAnswerCommand(JsonElement session, JsonElement step) =>
        $"{CliExecutable.Name} run answer {session.GetText("session_id")} --step {step.GetText("step_number")}"
        + (session.GetText("question_id") is { Length: > 0 } question ? $" --question {question}" : "");

    private static bool HasPendingRollback(JsonElement step) => step.GetText("rollback.state") == "pending";

    /// <summary>
    /// Returns the step whose question the paused run is waiting on: a pending manual rollback, or else the next step if it is manual.
    /// Returns null if there is none, or if the run failed and first needs an operator action.
    /// </summary>
    internal static JsonElement? FindStepAwaitingAnswer(JsonElement session)
    {
        if (session.GetText("state") != "paused") return null;
        if (session.GetItems("steps").FirstOrDefault(HasPendingRollback) is { ValueKind: JsonValueKind.Object } rollbackStep)
            return rollbackStep;
        if (session.GetText("reason") is { Length: > 0 }) return null;
        var next = session.GetItems("steps").FirstOrDefault(step =>
            step.GetInt64OrNull("step_number") >= (session.GetInt64OrNull("current_step") ?? 1)
                && step.GetText("state") is "pending" or "approved" or "awaiting_approval");
        return next.ValueKind == JsonValueKind.Object && next.GetByPath("ask").ValueKind == JsonValueKind.Object ? next : null;
    }

    private static int GetAwaitingStepNumber(JsonElement session) =>
        (int?)FindStepAwaitingAnswer(session)?.GetInt64OrNull("step_number") ?? throw new CliFailureException(
            $"run {session.GetText("session_id")} is not waiting for an answer.");

    private static (string Name, string Value) ParseNameValuePair(string text) => text.Split('=', 2) is [{ Length: > 0 } name, var value]
        ? (name, value)
        : throw new CliFailureException($"'{text}' must have the format NAME=VALUE.", ExitCodes.Usage);
}
