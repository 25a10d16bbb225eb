using Cavra.Actors.Client;
using Cavra.Actors.Client.Models;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Terminal;

/// <summary>Formats the values of API responses for display. A missing value is an empty string.</summary>
internal static class ApiTextFormatter
{
    internal const string LocalTimeFormat = "yyyy-MM-dd HH:mm:ss";
    private const int MaxSummaryLength = 64;

    internal static string ToText(this long value) => value.ToString(CultureInfo.InvariantCulture);

    internal static string ToText(this long? value) => value?.ToText() ?? "";

    internal static string ToText(this double value) => value.ToString(CultureInfo.InvariantCulture);

    internal static string ToText(this double? value) => value?.ToText() ?? "";

    internal static string ToText(this bool value) => value ? "yes" : "no";

    internal static string ToText(this bool? value) => value?.ToText() ?? "";

    internal static string ToText(this IEnumerable<string> values) => string.Join(", ", values);

    internal static string ToText(this IEnumerable<long> values) => values.Select(value => value.ToText()).ToText();

    /// <summary>Formats a timestamp as the API does, in UTC.</summary>
    internal static string ToText(this DateTimeOffset? time) =>
        time is { } value ? WireTimeFormatter.FormatTimestamp(value) : "";

    /// <summary>Formats a timestamp in the local time zone, to the second.</summary>
    internal static string ToLocalTimeText(this DateTimeOffset? time) =>
        time?.ToLocalTime().ToString(LocalTimeFormat, CultureInfo.InvariantCulture) ?? "";

    /// <summary>Formats an argument array as a quoted command line, or a shell script with its values.</summary>
    internal static string ToCommandText(this ApiValue command) =>
        command.IsArray
            ? ShellQuoting.FormatCommand(command.Items.Select(argument => SqlParameterTypes.HideMarkers(argument.Text)))
            : command.Text.ToCommandText();

    /// <summary>Like <see cref="ToCommandText(ApiValue)"/>, but without the lines that choose the default shell.</summary>
    internal static string ToWrittenText(this ApiValue command) => ScriptInputFormatter.RemoveHeader(command.ToCommandText());

    /// <summary>Shows a command as it was typed, or an edit as its diff. In a command, a tab can differ in meaning from spaces.</summary>
    internal static string ToCommandBlock(this string text)
    {
        if (FileEditCommand.Parse(text) is { } edit)
            return edit.FormatForPeople().ExpandTabs();
        return ScriptInputFormatter.RemoveHeader(text);
    }

    /// <summary>The lines of a diff start with a sign or a space, so a file's content cannot pass for a warning.</summary>
    internal static bool IsWarning(this string previewLine) => previewLine.StartsWith("Warning: ", StringComparison.Ordinal);

    internal static string ToCommandText(this string script) => ScriptInputFormatter.ShowValues(SqlParameterTypes.HideMarkersInText(script));

    /// <summary>Returns a step's output, or its start, without the header of a file that was opened for editing.</summary>
    internal static string ToOutputText(this StepView step, string output) =>
        FileEditCommand.Parse(step.Command.Text) is { Action: FileEditAction.Open } ? OpenedFile.RemoveHeader(output) : output;

    /// <summary>Formats a command as one short line, with an ellipsis if it was truncated.</summary>
    internal static string ToCommandSummary(this ApiValue command) => Summarize(command.ToCommandText());

    internal static string ToCommandSummary(this string script) => Summarize(script.ToCommandText());

    /// <summary>Formats the step numbers that an approval covers as ranges, such as <c>1 to 5000</c>.</summary>
    /// <param name="covers">The range in the brief form of an approval, which lists only some of the numbers.</param>
    internal static string FormatStepRanges(IEnumerable<long> stepNumbers, CoveredSteps? covers = null) => covers is { Exists: true }
        ? $"{covers.First} to {covers.Last}" + (covers.Count == covers.Last - covers.First + 1 ? "" : $" ({covers.Count} steps)")
        : RangeListFormatter.FormatNames(stepNumbers.Select(number => number.ToText()));

    private static string Summarize(string text)
    {
        text = FileEditCommand.Parse(text)?.Label ?? ScriptInputFormatter.RemoveHeader(text);
        var line = string.Join("; ", text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
        return line.Length <= MaxSummaryLength ? line : line[..(MaxSummaryLength - 4)] + " ...";
    }

    /// <summary>Returns the step's label or, if people know it by its number, that number.</summary>
    internal static string ToMention(this StepView step) => step.Label.Length > 0 ? step.Label : $"step {step.StepNumber}";

    /// <summary>Like <see cref="ToMention"/>, but a number is followed by the step's name.</summary>
    internal static string ToHeading(this StepView step) => step.Label.Length > 0 ? step.Label : $"step {step.StepNumber}: {step.Name}";

    /// <summary>Returns whether the step has no target, so that its output describes an empty sandbox.</summary>
    internal static bool RunsInSandbox(this StepView step) =>
        step is { Connector: "", SandboxProfile.Length: > 0, Hosts.Count: 0, HostCounts.Exists: false, Target.Exists: false, Ask.Exists: false }
        && !step.Fields.Any(field => field.Name == "cluster");

    internal static string FormatSandboxNotice(string step) => $"{step} runs in the worker's sandbox, not on a host";
}
