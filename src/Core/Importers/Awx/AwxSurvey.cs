namespace Cavra.Actors.Importers.Awx;

/// <summary>The questions that AWX asks before a job starts: inputs, and credentials for the hidden ones.</summary>
internal static class AwxSurvey
{
    /// <summary>Reads the questions of a template; nothing when they are switched off.</summary>
    /// <param name="template">The template.</param>
    /// <param name="given">Its variables. Those that a question sets are taken out.</param>
    /// <param name="playbook">Gets a variable for each answer; null for a workflow, which hands them on.</param>
    /// <param name="draft">Gets the inputs.</param>
    internal static void Read(SourceMap template, List<SourceField> given, AwxPlaybook? playbook, RunbookDraft draft)
    {
        if (!template.IsYes("survey_enabled")) return;
        var survey = (template["related"] as SourceMap)?["survey_spec"] as SourceMap ?? template["survey_spec"] as SourceMap;
        if (survey?["spec"] is not SourceList questions)
        {
            draft.Open(template.Line, "the survey: it is not in the export", "write an input for each question, and hand it over with -e");
            return;
        }

        foreach (var question in questions.Items.OfType<SourceMap>())
        {
            var name = question.Text("variable") ?? "answer";
            var before = given.Find(v => v.Name == name);
            given.RemoveAll(v => v.Name == name);
            Ask(question, name, before?.Value, playbook, draft);
        }
    }

    private static void Ask(SourceMap question, string name, SourceNode? before, AwxPlaybook? playbook, RunbookDraft draft)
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
            draft.Open(question.Line, $"the question {name}: an input has that name already", "give each question a variable of its own");
            return;
        }

        draft.Inputs.Add(input);
        playbook?.Input(name, input);
        Limits(question, input, type, draft);
        Answer(question, before, input, type, draft);
        if (type is not ("text" or "textarea" or "integer" or "float" or "multiplechoice" or "multiselect"))
            draft.Open(question.Line, $"the question {name}: its type {type}", "see what the playbook expects, and write type and pattern");
    }

    private static DraftInput Input(SourceMap question, string name, string type)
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

    private static void Limits(SourceMap question, DraftInput input, string type, RunbookDraft draft)
    {
        var (least, most) = (Number(question, "min"), Number(question, "max"));
        if (type is "integer" or "float")
        {
            input.Pattern = NumberPattern.Of(least, most, type == "integer");
            if (input.Pattern is null)
                draft.Miss(question.Line, $"{input.Name}: from {least} to {most}", "no number fits: write the pattern that was meant");
        }
        else if (type is "text" or "textarea" && least > 0)
        {
            input.Pattern = $"[\\s\\S]{{{least},}}";
        }
    }

    /// <summary>AWX leaves the variable out when nobody answers and there is no default. Here it would be an empty text.</summary>
    private static void Answer(SourceMap question, SourceNode? before, DraftInput input, string type, RunbookDraft draft)
    {
        var value = Default(question, before);
        if (AwxVariables.HasTemplate(value))
        {
            input.IsRequired = true;
            draft.Miss(question.Line, $"the default of {input.Name}: Ansible fills it in", "here a value stays text: it is a required input now");
            return;
        }

        if (type == "multiselect") input.Defaults = Lines(value);
        else if (value.Length > 0) input.Default = value;
        var isEmptyText = type is "text" or "textarea" && question["default"] is SourceText { IsPlain: false };
        var isEmptyList = type == "multiselect" && question["default"] is not null;
        if (input.Default is not null || input.Defaults.Count > 0 || input.IsRequired || isEmptyText || isEmptyList) return;
        input.IsRequired = true;
        draft.Miss(question.Line, $"{input.Name} without an answer: then the playbook does not get the variable",
            "it is a required input now: write the default that the playbook has");
    }

    private static string Default(SourceMap question, SourceNode? before) => question["default"] switch
    {
        SourceText { Text.Length: > 0 } text => text.Text,
        SourceList list => string.Join('\n', list.Items.OfType<SourceText>().Select(t => t.Text)),
        _ => (before as SourceText)?.Text ?? "",
    };

    /// <summary>Old exports have one text with a line for each.</summary>
    private static string[] Choices(SourceNode? choices) => choices switch
    {
        SourceList list => [.. list.Items.OfType<SourceText>().Select(t => t.Text)],
        SourceText text => Lines(text.Text),
        _ => [],
    };

    private static string[] Lines(string text) => text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static long? Number(SourceMap question, string name) =>
        long.TryParse(question.Text(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;
}
