using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>The runbook that commands by hand are, a step for each. It is read by the rules for all runbooks.</summary>
public static class AdHocRunbook
{
    private const int MaxName = 200;

    // The field of a request for each field of the step.
    private static readonly (string Step, string Request)[] Fields =
        [("rollback", "rollback"), ("hosts", "hosts"), ("become", "become"), ("timeout", "timeout"), ("description", "no_rollback")];

    /// <summary>Reads it; null with the reason when it is no good command.</summary>
    public static Runbook? Read(AdHocCommand command, out Refusal? refusal)
    {
        refusal = null;
        // A shell would read <pod> as two redirections.
        if (PageValues.Gaps(string.Join('\n', command.All().Select(c => c.Text))) is [var gap, ..])
            return Refuse("command",
                $"{gap} is a placeholder. Replace it with a value. If you meant a redirection, add a space after the operator.", out refusal);
        var loaded = RunbookLoader.Load(Document(command), RunbookFormat.Json);
        if (loaded.Runbook is { } runbook)
            return runbook with { RunbookId = AdHocCommand.RunbookId, Steps = [.. runbook.Steps.Zip(command.All(), RestoreForeignTemplates)] };
        var errors = loaded.Problems
            .GroupBy(p => FieldOf(p.Path))
            .ToImmutableSortedDictionary(g => g.Key, g => g.Select(p => p.Message).Distinct().ToImmutableArray(), StringComparer.Ordinal);
        refusal = Refusal.Of(ApiError.ValidationFailed, string.Join(" ", errors.SelectMany(e => e.Value.Select(m => $"{e.Key}: {m}")))) with
        {
            Errors = errors,
        };
        return null;
    }

    /// <summary>
    /// A typed command has no inputs, so templates of other tools, such as Docker's <c>{{json .Config}}</c>, are text. A dot after their braces hides
    /// them from the runbook rules, which would take them for misspelled inputs.
    /// </summary>
    private static string HideForeignTemplates(string text)
    {
        var hidden = new StringBuilder();
        foreach (var part in InputTemplate.Parse(text))
        {
            hidden.Append(part switch
            {
                TemplatePart.Unknown foreign => foreign.Text.Replace("{{", "{{.", StringComparison.Ordinal),
                TemplatePart.Input input => text.Substring(input.Index, input.Length),
                _ => ((TemplatePart.Literal)part).Text,
            });
        }

        return hidden.ToString();
    }

    private static RunbookStep RestoreForeignTemplates(RunbookStep step, AdHocCommand typed)
    {
        if (InputTemplate.HasTemplate(typed.Text)) step = step with { Command = CommandOf(typed.Text) };
        return typed.Rollback is { } rollback && InputTemplate.HasTemplate(rollback)
            ? step with { Rollback = step.Rollback! with { Command = CommandOf(rollback) } }
            : step;
    }

    /// <summary>The request's field for a place of the runbook: <c>steps[2].rollback</c> is <c>then[1].rollback</c>.</summary>
    private static string FieldOf(string path)
    {
        var field = Fields.FirstOrDefault(f => path.Contains($"].{f.Step}", StringComparison.Ordinal)).Request ?? "command";
        var end = path.IndexOf(']', StringComparison.Ordinal);
        return end > 0 && int.TryParse(path.AsSpan("steps[".Length, end - "steps[".Length), CultureInfo.InvariantCulture, out var at) && at > 0
            ? string.Create(CultureInfo.InvariantCulture, $"then[{at - 1}].{field}")
            : field;
    }

    private static Runbook? Refuse(string field, string message, out Refusal? refusal)
    {
        refusal = Refusal.Of(ApiError.ValidationFailed, $"{field}: {message}") with
        {
            Errors = ImmutableSortedDictionary<string, ImmutableArray<string>>.Empty.Add(field, [message]),
        };
        return null;
    }

    /// <summary>
    /// A command as runbooks write it. Plain words are a list, which every profile takes; the rest is a script that stops at the first failure and at
    /// a variable that nobody set.
    /// </summary>
    public static (IReadOnlyList<string>? Words, string Script) Typed(string text) => PlainCommand.Of(text) is { } words
        ? (words, "")
        : (null, (text.StartsWith("#!", StringComparison.Ordinal) ? "" : "set -eu\n") + text.Trim());

    /// <summary>The same as a step has it.</summary>
    internal static StepCommand CommandOf(string text)
    {
        var (words, script) = Typed(text);
        return words is null ? new() { Argv = [script], Shell = true } : new() { Argv = [.. words] };
    }

    /// <summary>The command in a line, for people.</summary>
    public static string NameOf(string text)
    {
        var line = string.Join("; ", text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            .Replace("{{", "{ {", StringComparison.Ordinal).Replace("{{", "{ {", StringComparison.Ordinal).Replace('\t', ' ');
        return line.Length <= MaxName ? line : line[..(MaxName - 4)] + " ...";
    }

    private static string Document(AdHocCommand command)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
        {
            json.WriteStartObject();
            json.WriteString("runbook_id", "rb-" + AdHocCommand.RunbookId);
            json.WriteString("title", NameOf(string.Join('\n', command.All().Select(c => c.Text))) is { Length: > 0 } title ? title : "empty");
            json.WriteStartArray("steps");
            foreach (var each in command.All())
                Step(json, each);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        return Encoding.UTF8.GetString(buffer.ToArray());
    }

    private static void Step(Utf8JsonWriter json, AdHocCommand command)
    {
        json.WriteStartObject();
        json.WriteString("name", NameOf(command.Text) is { Length: > 0 } line ? line : "empty");
        Write(json, command.Text);
        if (!command.Hosts.IsDefaultOrEmpty)
        {
            json.WriteStartArray("hosts");
            foreach (var host in command.Hosts)
                json.WriteStringValue(host);
            json.WriteEndArray();
        }

        Optional(json, "become", command.Become);
        Optional(json, "timeout", command.Timeout);
        if (command.Rollback is { } rollback)
        {
            json.WriteStartObject("rollback");
            Write(json, rollback);
            json.WriteEndObject();
        }

        if (command.NoRollback is { } why)
        {
            json.WriteBoolean("irreversible", true);
            json.WriteString("description", "Nothing undoes it: " + why);
        }

        json.WriteEndObject();
    }

    private static void Write(Utf8JsonWriter json, string text)
    {
        var (words, script) = Typed(HideForeignTemplates(text));
        if (words is null)
        {
            json.WriteString("command", script);
            json.WriteBoolean("shell", true);
            return;
        }

        json.WriteStartArray("command");
        foreach (var word in words)
            json.WriteStringValue(word);
        json.WriteEndArray();
    }

    private static void Optional(Utf8JsonWriter json, string name, string? value)
    {
        if (value is not null)
            json.WriteString(name, value);
    }
}
