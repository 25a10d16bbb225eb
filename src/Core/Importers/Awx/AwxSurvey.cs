using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Converts an AWX survey, the questions asked before a job starts, to runbook inputs. Password questions become credentials.
/// </summary>
internal static class AwxSurvey
{
    /// <summary>Adds an input to the draft for each survey question of a template. Does nothing if the survey is disabled.</summary>
    /// <param name="given">The template's extra variables. Variables that a question sets are removed from the list.</param>
    /// <param name="playbook">Receives a variable for each answer. Null for a workflow, which passes the answers to its nodes.</param>
    internal static void Read(RawMap template, List<RawField> given, AwxPlaybook? playbook, RunbookDraft draft)
    {
        if (!template.IsYes("survey_enabled")) return;
        var survey = (template["related"] as RawMap)?["survey_spec"] as RawMap ?? template["survey_spec"] as RawMap;
        if (survey?["spec"] is not RawList questions)
        {
            draft.Open(template.Line, "the job template's survey, which is missing from the AWX export",
                "declare a runbook input for each survey question, and pass it to the playbook with -e");
            return;
        }

        foreach (var question in questions.Items.OfType<RawMap>())
        {
            var name = question.Text("variable") ?? "answer";
            var before = given.Find(v => v.Name == name);
            given.RemoveAll(v => v.Name == name);
            Ask(question, name, before?.Value, playbook, draft);
        }
    }

    private static void Ask(RawMap question, string name, RawNode? before, AwxPlaybook? playbook, RunbookDraft draft)
    {
        var type = question.Text("type") ?? "text";
        if (type == "password" || AwxSecrets.IsLikely(name, $"{Default(question, before)}\n{string.Join('\n', Choices(question["choices"]))}"))
        {
            playbook?.Secret(name, question.Line);
            return;
        }

        var input = Input(question, name, type);
        if (draft.Inputs.Exists(i => i.Name == input.Name))
        {
            draft.Open(question.Line, $"the survey question {name}, because an input with that name already exists",
                "give each question a unique variable name");
            return;
        }

        draft.Inputs.Add(input);
        playbook?.Input(name, input);
        Limits(question, input, type, draft);
        Answer(question, before, input, type, draft);
        if (type is not ("text" or "textarea" or "integer" or "float" or "multiplechoice" or "multiselect"))
            draft.Open(question.Line, $"the survey question {name}, which has the unsupported type {type}",
                "set 'type' and 'pattern' to match what the playbook expects");
    }

    private static DraftInput Input(RawMap question, string name, string type)
    {
        var words = new[] { question.Text("question_name"), question.Text("question_description") }.OfType<string>().Select(AwxSecrets.Prose);
        var isText = type is "text" or "textarea";
        return new DraftInput(question.Line, DraftInput.NameOf(name))
        {
            Type = type switch { "integer" => "integer", "float" => "number", "multiselect" => "list", _ => null },
            IsRequired = question.IsYes("required"),
            Description = string.Join(' ', words.OfType<string>().Select(w => w.Trim())),
            Enum = type is "multiplechoice" or "multiselect" ? Choices(question["choices"]) : [],
            MaxLength = isText && Number(question, "max") is > 0 and <= 32_768 and var most ? (int)most : null,
        };
    }

    private static void Limits(RawMap question, DraftInput input, string type, RunbookDraft draft)
    {
        var (least, most) = (Number(question, "min"), Number(question, "max"));
        if (type is "integer" or "float")
        {
            input.Pattern = NumberPattern.Of(least, most, type == "integer");
            if (input.Pattern is null)
                draft.Miss(question.Line, $"{input.Name}: from {least} to {most}",
                    "no number falls within this range, so set the input's 'pattern' manually");
        }
        else if (type is "text" or "textarea" && least > 0)
        {
            input.Pattern = $"[\\s\\S]{{{least},}}";
        }
    }

    /// <summary>
    /// Sets the input's default. AWX leaves a variable undefined when it has no answer and no default. Cavra would pass an empty string, so
    /// such an input becomes required.
    /// </summary>
    private static void Answer(RawMap question, RawNode? before, DraftInput input, string type, RunbookDraft draft)
    {
        var value = Default(question, before);
        if (AwxVariables.HasTemplate(value))
        {
            input.IsRequired = true;
            draft.Miss(question.Line, $"the default of {input.Name}, which is an Ansible template",
                "templates in defaults are not expanded, so the input is now required");
            return;
        }

        if (type == "multiselect") input.Defaults = Lines(value);
        else if (value.Length > 0) input.Default = value;
        var isEmptyText = type is "text" or "textarea" && question["default"] is RawScalar { IsPlain: false };
        var isEmptyList = type == "multiselect" && question["default"] is not null;
        if (input.Default is not null || input.Defaults.Count > 0 || input.IsRequired || isEmptyText || isEmptyList) return;
        input.IsRequired = true;
        draft.Miss(question.Line, $"the option to leave {input.Name} undefined by skipping its survey question",
            "the variable is now a required input; set its default to the playbook's default");
    }

    private static string Default(RawMap question, RawNode? before) => question["default"] switch
    {
        RawScalar { Text.Length: > 0 } text => text.Text,
        RawList list => string.Join('\n', list.Items.OfType<RawScalar>().Select(t => t.Text)),
        _ => (before as RawScalar)?.Text ?? "",
    };

    /// <summary>Returns a question's choices. Older exports store them as one string with a choice on each line.</summary>
    private static string[] Choices(RawNode? choices) => choices switch
    {
        RawList list => [.. list.Items.OfType<RawScalar>().Select(t => t.Text)],
        RawScalar text => Lines(text.Text),
        _ => [],
    };

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static long? Number(RawMap question, string name) =>
        long.TryParse(question.Text(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;
}
