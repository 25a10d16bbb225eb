using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers.Awx;

/// <summary>
/// Converts an AWX survey, the questions asked before a job starts, to runbook inputs. Password questions become credentials.
/// </summary>
internal static class AwxSurveyImporter
{
    /// <summary>Adds an input to the draft for each survey question of a template. Does nothing if the survey is disabled.</summary>
    /// <param name="extraVars">The template's extra variables. Variables that a question sets are removed from the list.</param>
    /// <param name="playbook">Receives a variable for each answer. Null for a workflow, which passes the answers to its nodes.</param>
    internal static void ImportQuestions(RawMap template, List<RawField> extraVars, AwxPlaybookCommandBuilder? playbook, RunbookDraft draft)
    {
        if (!template.IsFieldTruthy("survey_enabled")) return;
        var survey = (template["related"] as RawMap)?["survey_spec"] as RawMap ?? template["survey_spec"] as RawMap;
        if (survey?["spec"] is not RawList questions)
        {
            draft.AddOpenPoint(template.Line, "the job template's survey, which is missing from the AWX export",
                "declare a runbook input for each survey question, and pass it to the playbook with -e");
            return;
        }

        foreach (var question in questions.Items.OfType<RawMap>())
        {
            var name = question.GetText("variable") ?? "answer";
            var extraVar = extraVars.Find(v => v.Name == name);
            extraVars.RemoveAll(v => v.Name == name);
            ImportQuestion(question, name, extraVar?.Value, playbook, draft);
        }
    }

    private static void ImportQuestion(RawMap question, string name, RawNode? extraVarValue, AwxPlaybookCommandBuilder? playbook, RunbookDraft draft)
    {
        var type = question.GetText("type") ?? "text";
        if (type == "password" || AwxSecretDetector.IsLikelySecret(
            name, $"{GetDefaultValue(question, extraVarValue)}\n{string.Join('\n', ReadChoices(question["choices"]))}"))
        {
            playbook?.SetSecretVariable(name, question.Line);
            return;
        }

        var input = CreateInput(question, name, type);
        if (draft.Inputs.Exists(i => i.Name == input.Name))
        {
            draft.AddOpenPoint(question.Line, $"the survey question {name}, because an input with that name already exists",
                "give each question a unique variable name");
            return;
        }

        draft.Inputs.Add(input);
        playbook?.SetInputVariable(name, input);
        ApplyMinAndMax(question, input, type, draft);
        ApplyDefault(question, extraVarValue, input, type, draft);
        if (type is not ("text" or "textarea" or "integer" or "float" or "multiplechoice" or "multiselect"))
            draft.AddOpenPoint(question.Line, $"the survey question {name}, which has the unsupported type {type}",
                "set 'type' and 'pattern' to match what the playbook expects");
    }

    private static DraftInput CreateInput(RawMap question, string name, string type)
    {
        var texts = new[] { question.GetText("question_name"), question.GetText("question_description") }.OfType<string>()
            .Select(AwxSecretDetector.OmitIfSecret);
        var isText = type is "text" or "textarea";
        return new DraftInput(question.Line, DraftInput.SanitizeName(name))
        {
            Type = type switch { "integer" => "integer", "float" => "number", "multiselect" => "list", _ => null },
            IsRequired = question.IsFieldTruthy("required"),
            Description = string.Join(' ', texts.OfType<string>().Select(w => w.Trim())),
            Enum = type is "multiplechoice" or "multiselect" ? ReadChoices(question["choices"]) : [],
            MaxLength = isText && ReadInteger(question, "max") is > 0 and <= 32_768 and var maxLength ? (int)maxLength : null,
        };
    }

    private static void ApplyMinAndMax(RawMap question, DraftInput input, string type, RunbookDraft draft)
    {
        var (min, max) = (ReadInteger(question, "min"), ReadInteger(question, "max"));
        if (type is "integer" or "float")
        {
            input.Pattern = NumberRangePatternBuilder.BuildPattern(min, max, type == "integer");
            if (input.Pattern is null)
                draft.ReportMissing(question.Line, $"{input.Name}: from {min} to {max}",
                    "the range contains no valid numbers, so set the input's 'pattern' manually");
        }
        else if (type is "text" or "textarea" && min > 0)
        {
            input.Pattern = $"[\\s\\S]{{{min},}}";
        }
    }

    /// <summary>
    /// Sets the input's default. AWX leaves a variable undefined when it has no answer and no default. Cavra would pass an empty string, so
    /// such an input becomes required.
    /// </summary>
    private static void ApplyDefault(RawMap question, RawNode? extraVarValue, DraftInput input, string type, RunbookDraft draft)
    {
        var value = GetDefaultValue(question, extraVarValue);
        if (AwxVariableParser.HasTemplate(value))
        {
            input.IsRequired = true;
            draft.ReportMissing(question.Line, $"the default of {input.Name}, which is an Ansible template",
                "Cavra does not expand templates in default values, so the default was removed and the input is now required");
            return;
        }

        if (type == "multiselect") input.DefaultItems = SplitLines(value);
        else if (value.Length > 0) input.Default = value;
        var isEmptyText = type is "text" or "textarea" && question["default"] is RawScalar { IsPlain: false };
        var isEmptyList = type == "multiselect" && question["default"] is not null;
        if (input.Default is not null || input.DefaultItems.Count > 0 || input.IsRequired || isEmptyText || isEmptyList) return;
        input.IsRequired = true;
        draft.ReportMissing(question.Line, $"the ability to skip the survey question for {input.Name}",
            "the variable is now a required input; set its default to the playbook's default");
    }

    private static string GetDefaultValue(RawMap question, RawNode? extraVarValue) => question["default"] switch
    {
        RawScalar { Text.Length: > 0 } text => text.Text,
        RawList list => string.Join('\n', list.Items.OfType<RawScalar>().Select(t => t.Text)),
        _ => (extraVarValue as RawScalar)?.Text ?? "",
    };

    /// <summary>Returns a question's choices. Older exports store them as one string with a choice on each line.</summary>
    private static string[] ReadChoices(RawNode? choices) => choices switch
    {
        RawList list => [.. list.Items.OfType<RawScalar>().Select(t => t.Text)],
        RawScalar text => SplitLines(text.Text),
        _ => [],
    };

    private static string[] SplitLines(string text) => text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static long? ReadInteger(RawMap question, string name) =>
        long.TryParse(question.GetText(name), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) ? number : null;
}
