using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Kubernetes;

/// <summary>Finds the existing objects that kubectl calls edit by name. Two such edits are independent if their objects differ.</summary>
internal static class KubeEditFinder
{
    private static readonly string[] EditVerbs = ["scale", "set", "rollout", "label", "annotate", "patch"];
    private static readonly string[] OptionsWithValues = ["-n", "--namespace", "--replicas", "-p"];

    /// <summary>Returns the programs that the step starts, or null if it can start unknown ones.</summary>
    public static List<AnalyzedCommand>? ListCalls(StepCommand command)
    {
        var facts = CommandAnalyzer.Analyze(command, isOnHosts: false);
        if (facts.Opaque.Count > 0)
            return null;
        return [.. facts.Commands.Where(call => call.Origin != CommandOrigin.StepShell && call.Program != "set")];
    }

    /// <summary>Returns null if the command can do anything but read, and edit named objects.</summary>
    public static List<string>? ListEditedObjects(StepCommand command)
    {
        if (ListCalls(command) is not { } calls)
            return null;
        var edits = calls.FindAll(call => !call.AppearsReadOnly).ConvertAll(FindEditedObjects);
        if (edits.Exists(names => names.Count == 0))
            return null;
        return [.. edits.SelectMany(names => names)];
    }

    /// <summary>Returns whether the command seems to do nothing but read, and delete pods. The worker's proxy holds it to that.</summary>
    public static bool DeletesOnlyPods(StepCommand command)
    {
        if (ListCalls(command) is not { } calls)
            return false;

        var lists = calls.FindAll(call => call.Subcommand.Verb?.Text == "get");
        var listsPods = lists.Count > 0 && lists.TrueForAll(call => call.Subcommand.Operands is [var type, ..] && NamesPods(type));
        var changes = calls.FindAll(call => !IsPreparation(call));
        return changes.Count > 0 && changes.TrueForAll(call => call is { Program: "kubectl" or "oc", Subcommand.Verb.Text: "delete" }
            && !call.Arguments.Any(word => word.Text.Split('=')[0] is "-f" or "-k" or "--filename" or "--kustomize")
            && (call.Subcommand.Operands is [{ Dynamic: false } type, ..] ? NamesPods(type) : listsPods));
    }

    /// <summary>Returns whether the command can create a namespace, or objects of any type from manifests.</summary>
    public static bool MayCreateStorage(StepCommand command) => ListCalls(command)?.Exists(call => (call.Program, call.Subcommand.Verb?.Text) switch
    {
        ("helm", "install" or "upgrade") or ("kubectl" or "oc", "apply") => true,
        ("kubectl" or "oc", "create") => call.Subcommand.Operands is [{ Text: "ns" or "namespace" }, ..] || call.Arguments.Any(SelectsUnnamedObjects),
        _ => false,
    }) != false;

    /// <summary>Returns whether the call only reads, or starts other calls that are listed separately.</summary>
    public static bool IsPreparation(AnalyzedCommand call) => call is { AppearsReadOnly: true } or { Path: "xargs" or "read" };

    /// <summary>Returns the names of the objects that the call edits, or nothing if it could have any other effect.</summary>
    public static List<string> FindEditedObjects(AnalyzedCommand call)
    {
        var isEdit = call.Program is "kubectl" or "oc" && EditVerbs.Contains(call.Subcommand.Verb?.Text);
        if (!isEdit || call.Arguments.Any(SelectsUnnamedObjects))
            return [];
        var operands = ListOperands(call).FindAll(text => !text.Contains('=', StringComparison.Ordinal));

        // Objects are written as TYPE/NAME or as TYPE NAME. Comparing only names errs on the side of a second approval.
        var qualified = operands.FindAll(text => text.Contains('/', StringComparison.Ordinal));
        if (qualified.Count > 0)
            return qualified.ConvertAll(text => text.Split('/')[^1]);
        return [.. operands.Skip(1)];
    }

    private static bool NamesPods(ShellWord type) => type.Text.Split('/')[0] is "po" or "pod" or "pods";

    private static bool SelectsUnnamedObjects(ShellWord word) => word.Dynamic
        || word.Text is ['-', 'l' or 'f' or 'k', ..] or "--all"
        || word.Text.Split('=')[0] is "--selector" or "--filename" or "--kustomize";

    private static List<string> ListOperands(AnalyzedCommand call)
    {
        var arguments = call.Arguments;
        var words = arguments
            .Where((_, index) => index == 0 || !OptionsWithValues.Contains(arguments[index - 1].Text))
            .Where(word => word.Text is not ("-n" or "--namespace"));
        var subcommand = Subcommand.Parse(call.Program, [.. words]);
        var hasSecondVerb = subcommand.Verb?.Text is "set" or "rollout";
        return [.. subcommand.Operands.Skip(hasSecondVerb ? 1 : 0).Select(word => word.Text)];
    }
}
