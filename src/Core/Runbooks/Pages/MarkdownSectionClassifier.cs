using System.Collections.Frozen;
using System.Text.RegularExpressions;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>
/// Decides from the headings which sections of a Markdown document run one after another. Rollbacks and examples are left out, and a
/// section that may be an independent recipe needs a confirmation.
/// </summary>
internal static partial class MarkdownSectionClassifier
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture;

    // A heading that starts with one of these verbs is an instruction, and therefore a step of a procedure.
    private static readonly FrozenSet<string> Verbs = (
        "activate add adjust analyze announce apply ask assess attach back backup build bump call change check choose clean clear clone close collect "
        + "commit compare configure confirm connect contact copy cordon count create decide define delete deploy detach determine diagnose disable do download "
        + "drain dump edit empty enable ensure examine execute expand export extract fail fetch find finish fix flush free gather generate get give "
        + "identify import increase initialize inspect install investigate kill label list load locate lock log look make mark measure merge migrate "
        + "modify monitor mount move name note notify obtain open patch pause perform pick prepare print promote provision publish pull purge push put "
        + "query read reboot rebuild record recover recreate redeploy reduce refresh register release reload remove rename renew repair replace "
        + "report request reset resize resolve restart restore resume retrieve retry review revoke rotate run save scale search see select send set "
        + "setup show shut sign start stop switch sync tag take tell test trigger try turn uncordon undrain uninstall unlock unmount update upgrade upload "
        + "use validate verify view wait watch write").Split(' ').ToFrozenSet(StringComparer.Ordinal);

    // Sibling sections that start with both verbs of a pair would undo each other.
    private static readonly (string Verb, string Opposite)[] OppositeVerbs =
    [
        ("create", "delete"), ("create", "remove"), ("add", "remove"), ("add", "delete"), ("enable", "disable"), ("install", "uninstall"),
        ("install", "remove"), ("drain", "undrain"), ("lock", "unlock"), ("grant", "revoke"), ("upgrade", "downgrade"), ("backup", "restore"),
    ];

    /// <summary>Returns whether a label introduces a rollback or one of several alternatives.</summary>
    public static bool IsBranchLabel(string label) => RollbackRegex.IsMatch(label) || AlternativeRegex.IsMatch(label);

    /// <summary>Returns whether a heading says that its section applies only in some cases.</summary>
    public static bool StatesCondition(MarkdownSection section) => !IsTitle(section) && RemoveNumber(section.Name) is var name
        && (ConditionalRegex.IsMatch(name) || OptionalRegex.IsMatch(name)
            || AlternativeRegex.IsMatch(name) || EnvironmentRegex().IsMatch(name));

    /// <summary>Returns whether the blocks directly under a heading are a list of unrelated commands.</summary>
    public static bool IsCommandList(MarkdownSection section) => MenuRegex.IsMatch(section.Name);

    /// <summary>Returns whether a heading announces something to do, rather than background information.</summary>
    public static bool IsInstruction(MarkdownSection section) => !IsTitle(section) && section.GetPath().All(s => s.IgnoreReason is null)
        && !AppendixRegex().IsMatch(section.Name) && !section.Name.EndsWith('?')
        && (NumberRegex.IsMatch(section.Name) || ActionPhaseRegex().IsMatch(section.Name) || Verbs.Contains(GetFirstWord(section))
            || (GetFirstWord(section).EndsWith("ing", StringComparison.Ordinal) && !PhaseRegex.IsMatch(section.Name)));

    /// <summary>Returns whether a sentence starts with a verb in the imperative, or with a condition.</summary>
    public static bool StartsWithInstruction(string sentence) =>
        Verbs.Contains(sentence.ToLowerInvariant().Split(' ', ':', ',')[0]) || ConditionalRegex.IsMatch(sentence);

    /// <summary>Classifies the subsections of a section, recursively.</summary>
    /// <param name="named">The sections that entry points name. Choosing an entry point is enough to reach them.</param>
    /// <param name="isSequential">Whether the author declared that the sections are the steps of one procedure.</param>
    public static void ClassifyChildren(MarkdownSection parent, IReadOnlyList<MarkdownSection> named, bool isSequential)
    {
        var children = parent.Children.Where(c => !IsTitle(c) && !named.Any(n => n.IsWithin(c))).ToList();
        if (IsQuestion(parent))
            AddAnswers(parent, children);
        else
            ClassifySiblings(parent, children, isSequential);
        foreach (var child in parent.Children)
            ClassifyChildren(child, named, isSequential);
    }

    private static bool IsTitle(MarkdownSection section) =>
        section.Parent is { Parent: null } root && root.Children[0] == section && (section.Level == 1 || root.Children.Count == 1);

    // Subheadings such as "Step 1" or "Diagnosis" explain the answer to a question. They are not answers to choose from.
    private static bool IsQuestion(MarkdownSection section) =>
        section.Name.EndsWith('?') && !section.Children.TrueForAll(c => StepNumberRegex().IsMatch(c.Name) || PhaseRegex.IsMatch(c.Name));

    private static void AddAnswers(MarkdownSection parent, List<MarkdownSection> children)
    {
        var answers = parent.Children.Select(c => c.Name).Distinct(StringComparer.Ordinal).ToImmutableArray();
        parent.Question = new(parent.Line, parent.Name, answers.Length == 1 ? answers.Add("None of these") : answers);
        foreach (var child in children)
            child.Condition = new(parent.Question, child.Name);
    }

    private static void ClassifySiblings(MarkdownSection parent, List<MarkdownSection> sections, bool isSequential)
    {
        var hasAlternatives = sections.Count(s => AlternativeRegex.IsMatch(s.Name)) > 1;
        var hasEnvironments = sections.Count(s => EnvironmentRegex().IsMatch(s.Name)) > 1;
        foreach (var section in sections)
        {
            var name = RemoveNumber(section.Name);
            if (RollbackRegex.IsMatch(name) || ExampleRegex.IsMatch(name))
                section.IgnoreReason = $"\"{section.Name}\" is {(ExampleRegex.IsMatch(name) ? "an example" : "a rollback")} section; to run it on "
                    + "request, list it in `entry_points`";
            else if (AppendixRegex().IsMatch(name))
                section.Ambiguity = $"this block is under \"{section.Name}\"; mark it with '```sh run' if it is a step, or '```sh ignore' if it is not";
            else if ((hasAlternatives && AlternativeRegex.IsMatch(section.Name)) || (hasEnvironments && EnvironmentRegex().IsMatch(section.Name)))
                section.Ambiguity = $"\"{section.Name}\" and the other sections at the same level would all run; to let the operator choose one, add a "
                    + "parent heading that ends with a question mark, or list them in `entry_points`";
            else if (ConditionalRegex.IsMatch(name) || (!isSequential && OptionalRegex.IsMatch(name)))
                RequireConfirmation(section);
        }

        var candidates = sections.FindAll(s => s is { HasCommands: true, IgnoreReason: null, Ambiguity: null });
        foreach (var section in isSequential ? [] : FindIndependentSections(parent, candidates))
            RequireConfirmation(section);
    }

    private static List<MarkdownSection> FindIndependentSections(MarkdownSection parent, List<MarkdownSection> sections)
    {
        var unordered = sections.FindAll(s => !NumberRegex.IsMatch(s.Name) && !PhaseRegex.IsMatch(s.Name));
        var verbs = unordered.Select(GetFirstWord).ToHashSet(StringComparer.Ordinal);
        if (MenuRegex.IsMatch(parent.Name))
            return sections.Count > 1 ? sections : [];
        if (Array.Exists(OppositeVerbs, pair => verbs.Contains(pair.Verb) && verbs.Contains(pair.Opposite)))
            return unordered;
        var topics = unordered.FindAll(s => !Verbs.Contains(GetFirstWord(s)) && !ShellLineClassifier.StartsWithKnownProgram(s.Name));
        // Among many topics, a heading that reads like an instruction is most likely another recipe.
        return topics.Count > 2 ? unordered : topics.Count > 1 ? topics : [];
    }

    private static void RequireConfirmation(MarkdownSection section) =>
        section.Condition = new(new(section.Line, $"Run the section \"{section.Name}\"?", []));

    private static string RemoveNumber(string name) => NumberRegex.Replace(name, "").TrimEnd(':', '.');

    private static string GetFirstWord(MarkdownSection section) =>
        section.Name.ToLowerInvariant().Replace("-", "", StringComparison.Ordinal).Split(' ', ':', ',')[0];

    private static BoundedRegex NumberRegex => field ??= new(@"^((step|phase|stage|part) )?\d+(\.\d+)*[a-z]?\b[\s.):-]*", Options);

    [GeneratedRegex(
        @"\b(prerequisites?|preparations?|diagnosis|mitigations?|remediation|resolution|solutions?|procedure|steps|verification|actions?)\b",
        Options, Timeout.Infinite)]
    private static partial Regex ActionPhaseRegex();

    [GeneratedRegex(@"^(step|phase|stage) \d", Options, Timeout.Infinite)]
    private static partial Regex StepNumberRegex();

    private static BoundedRegex PhaseRegex => field ??= new(
        @"^(meaning|impact|overview|summary|symptoms?|prerequisites?|preparations?|setup|diagnos(is|tics)|investigation|triage|mitigation|remediation"
            + @"|resolution|solution|procedure|steps|verification|validation|(pre|post)-?checks?|before you (begin|start)):?$", Options);

    private static BoundedRegex RollbackRegex => field ??= new(
        @"^\W*(how to |to |emergency |manual )?(roll(ing)?[ -]?back|back(ing)?[ -]?out|undo(ing)?|revert(ing)?)"
            + @"( (plan|procedure|process|steps?|instructions|strategy|(the |this )?changes?))?( ?\(.*\))?\W*$", Options);

    private static BoundedRegex ExampleRegex => field ??= new(@"^\W*(examples?|samples?)\b|^(\w+ )?examples?$|^expected (output|results?)$", Options);

    [GeneratedRegex(@"^(appendix|see also|references?|background|faq)\b", Options, Timeout.Infinite)]
    private static partial Regex AppendixRegex();

    private static BoundedRegex AlternativeRegex => field ??= new(@"^(option|alternative|variant|method|approach|plan) ([a-z]|\d+)\b", Options);

    [GeneratedRegex(
        @"^(in |on |for )?(dev|development|test|testing|qa|uat|staging|stage|prod|production|live)( environment| cluster)?$",
        Options, Timeout.Infinite)]
    private static partial Regex EnvironmentRegex();

    private static BoundedRegex ConditionalRegex => field ??= new(
        @"^\W*(if|for|when|unless|only|otherwise|in case|alternative(ly)?|or|option|case|scenario)\b|\boptional(ly)?\b|\(if |\bif (needed|necessary|required)\b",
        Options);

    private static BoundedRegex OptionalRegex => field ??= new(
        @"\b(roll(ing)?[ -]?back|back(ing)?[ -]?out|undo(ing)?|revert(ing)?|last resort)\b"
            + @"|^\W*(troubleshooting|known (issues|problems)|uninstall\w*|tear ?down|workarounds?|advanced|prevention)\b"
            + @"|^(on )?(aws|gcp|azure|eks|gke|aks|openshift|debian|ubuntu|rhel|centos|macos|windows)( \w+)?$", Options);

    private static BoundedRegex MenuRegex => field ??= new(
        @"\b(cheat ?sheet|cookbook|recipes|how-?tos|tips|snippets|quick reference)\b|\bexamples$"
            + @"|\b(useful|common|handy|helpful|other|frequent) (\w+ )?(commands|tasks|operations|issues|problems|errors|causes|fixes|scenarios)\b",
        Options);
}
