using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Pages;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Model;

/// <summary>Builds a runbook from ad hoc commands, with one step per command. The result is validated like any other runbook.</summary>
public static class AdHocRunbook
{
    private const int MaxName = 200;

    // Maps each step field to the request field that its errors are reported under.
    private static readonly (string Step, string Request)[] Fields =
        [("rollback", "rollback"), ("hosts", "hosts"), ("become", "become"), ("timeout", "timeout"), ("description", "no_rollback")];

    /// <summary>Builds a runbook from an ad hoc command. If the command is invalid, returns null and sets the refusal.</summary>
    public static Runbook? Read(AdHocCommand command, out Refusal? refusal)
    {
        refusal = null;
        // Reject angle-bracket placeholders, which a shell would parse as two redirections.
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
    /// Escapes other tools' templates, such as Docker's <c>{{json .Config}}</c>, by adding a dot after the braces. An ad hoc command has no
    /// inputs, but runbook validation would report these templates as misspelled inputs.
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

    /// <summary>
    /// Maps a path in the generated runbook to the request field, for example <c>steps[2].rollback</c> to <c>then[1].rollback</c>.
    /// </summary>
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
    /// Converts command text to its runbook form. Plain words become an argument list, which every profile allows. Anything else becomes a
    /// script that stops at the first failure or unset variable.
    /// </summary>
    public static (IReadOnlyList<string>? Words, string Script) Typed(string text) => PlainCommand.Of(text) is { } words
        ? (words, "")
        : (null, (text.StartsWith("#!", StringComparison.Ordinal) ? "" : "set -eu\n") + text.Trim());

    internal static StepCommand CommandOf(string text)
    {
        var (words, script) = Typed(text);
        return words is null ? new() { Argv = [script], Shell = true } : new() { Argv = [.. words] };
    }

    /// <summary>Formats the command as a single-line display name, truncated if necessary.</summary>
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
