using System.CommandLine;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Runs;

/// <summary>Implements <c>cavra run answer</c>, which answers the question in a manual step.</summary>
internal static class RunAnswer
{
    internal static Command Create(CliContext context)
    {
        var id = RunCommands.Id();
        var answer = new Option<string?>("--answer", "-a")
        {
            Description = "Answer to submit (optional if there is only one choice)",
            HelpName = "TEXT",
        };
        var step = new Option<int?>("--step", "-s") { Description = "Step number (default: the step that is waiting for an answer)", HelpName = "N" };
        var question = new Option<long?>("--question")
        {
            Description = "Submit the answer only if the question with this ID is still open",
            HelpName = "ID",
        };
        var value = new Option<string[]>("--value") { Description = "Value requested by the question (repeatable)", HelpName = "NAME=VALUE" };
        var couldNot = new Option<string?>("--could-not") { Description = "Mark the step as failed, with this reason", HelpName = "TEXT" };
        var notes = new Option<string?>("--notes") { Description = "Comment to record with the answer", HelpName = "TEXT" };
        var command = new Command("answer", "Answer the question in a manual step") { id, answer, step, question, value, couldNot, notes };
        return command.Acting(context, "operator", async call =>
        {
            var values = (call.Value(value) ?? []).Select(Pair).ToList();
            var number = call.Value(step) ?? Open(await call.Api.GetAsync(RunCommands.Path(call.Value(id)), call.Stop));
            var session = await call.Api.PostAsync(
                RunCommands.Path(call.Value(id), "/answer"),
                json =>
                {
                    json.WriteNumber("step_number", number);
                    if (call.Value(question) is { } asked) json.WriteNumber("question_id", asked);
                    if (call.Value(answer) is { } given) json.WriteString("answer", given);
                    if (call.Value(couldNot) is { } why) json.WriteString("could_not", why);
                    if (call.Value(notes) is { } said) json.WriteString("notes", said);
                    json.WriteStartObject("values");
                    foreach (var (name, text) in values) json.WriteString(name, text);
                    json.WriteEndObject();
                },
                RunStart.NewKey(),
                call.Stop);
            return call.Printer.Answer(session, () => RunShow.Print(call.Printer, session));
        });
    }

    /// <summary>Prints the question that a paused run is waiting on, and the commands that answer it.</summary>
    /// <returns>Whether the run has an open question.</returns>
    internal static bool Print(Printer printer, JsonElement session)
    {
        if (OpenQuestion(session) is not { } step) return false;
        var (ask, what) = IsUndone(step) ? (step.At("rollback.ask"), "rollback of step") : (step.At("ask"), "step");
        printer.Line($"--- {what} {step.Text("step_number")} asks{(ask.Text("by") is { Length: > 0 } by ? " " + by : "")}");
        printer.Block(ask.Text("text"));
        foreach (var value in ask.Items("values"))
            printer.Line($"  {value.Text("name")}{(value.IsTrue("required") ? " (required)" : "")}: {value.Text("description")}");
        var answers = ask.Items("answers").Select(JsonRead.Shown).ToList();
        var values = string.Concat(ask.Items("values").Select(v => $" --value {v.Text("name")}=..."));
        var command = FormatCommand(session, step);
        printer.Line("answer with one of:");
        foreach (var answer in answers.DefaultIfEmpty())
            printer.Line($"  {command}{(answer is null ? "" : $" --answer {ShellQuoting.Quote(answer)}")}{values}");
        printer.Line($"  {command} --could-not REASON");
        return true;
    }

    /// <summary>
    /// Returns the CLI command that answers the open question of <paramref name="step"/>. The command includes the question ID, so it
    /// cannot answer a later question.
    /// </summary>
    internal static string FormatCommand(JsonElement session, JsonElement step) =>
        $"{ThisCommand.Name} run answer {session.Text("session_id")} --step {step.Text("step_number")}"
        + (session.Text("question_id") is { Length: > 0 } question ? $" --question {question}" : "");

    private static bool IsUndone(JsonElement step) => step.Text("rollback.state") == "pending";

    /// <summary>
    /// Returns the step whose question the paused run is waiting on: a pending manual rollback, or else the next step if it is manual.
    /// Returns null if there is none, or if the run failed and first needs an operator action.
    /// </summary>
    internal static JsonElement? OpenQuestion(JsonElement session)
    {
        if (session.Text("state") != "paused") return null;
        if (session.Items("steps").FirstOrDefault(IsUndone) is { ValueKind: JsonValueKind.Object } undone) return undone;
        if (session.Text("reason") is { Length: > 0 }) return null;
        var next = session.Items("steps").FirstOrDefault(step =>
            step.Number("step_number") >= (session.Number("current_step") ?? 1) && step.Text("state") is "pending" or "approved" or "awaiting_approval");
        return next.ValueKind == JsonValueKind.Object && next.At("ask").ValueKind == JsonValueKind.Object ? next : null;
    }

    private static int Open(JsonElement session) =>
        (int?)OpenQuestion(session)?.Number("step_number") ?? throw new CliFailureException(
            $"run {session.Text("session_id")} is not waiting for an answer.");

    private static (string Name, string Value) Pair(string text) => text.Split('=', 2) is [{ Length: > 0 } name, var value]
        ? (name, value)
        : throw new CliFailureException($"'{text}' must have the format NAME=VALUE.", ExitCodes.Usage);
}
