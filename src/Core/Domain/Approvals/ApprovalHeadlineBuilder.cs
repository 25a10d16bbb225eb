using System.Runtime.CompilerServices;
using Cavra.Actors.Approvals;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Approvals;

/// <summary>What a request does, in a few words.</summary>
/// <param name="Text">Null if the run's title says as much.</param>
internal sealed record ApprovalHeadline(string? Text, ImmutableArray<ServiceAction> Services);

/// <summary>Derives a headline such as "Edit nginx.conf and restart nginx on 2 hosts" from the commands of a request.</summary>
internal static class ApprovalHeadlineBuilder
{
    private const int MaxNamedSubjects = 2;
    private const int MaxLength = 170;
    private const int MaxCommandTitleLength = 100;

    // A run's view is built for every request.
    private static readonly ConditionalWeakTable<ApprovalRequest, ApprovalHeadline> Headlines = [];

    public static ApprovalHeadline Build(ApprovalRequest request) => Headlines.GetValue(request, Create);

    private static ApprovalHeadline Create(ApprovalRequest request)
    {
        if (request.Automatic || request.Steps.IsDefaultOrEmpty || request.GrantScope is not null)
            return new(null, default);
        if (request.RunbookId == PlannedUndo.RunbookId)
            return new(AddPlaces(request.Title.Split(':')[0], request), default);

        var changes = request.Steps.Where(step => !step.ReadOnly && step.ServesStep is null)
            .Select(step => (Step: step, Command: request.Commands[request.StepNumbers.IndexOf(step.StepNumber)]))
            .ToList();
        ImmutableArray<ServiceAction> services = [.. changes.SelectMany(change => ListServices(change.Step, change.Command))];

        // An author has given a runbook its title.
        var text = request.RunbookId == AdHocCommand.RunbookId
            ? Format([.. changes.SelectMany(change => StepActionReader.Read(change.Step, change.Command))], request)
            : null;
        return new(text, services.IsEmpty ? default : services);
    }

    private static IEnumerable<ServiceAction> ListServices(ApprovalStep step, StepCommand command)
    {
        var actions = StepActionReader.ReadHostStep(step, command);
        return actions.TrueForAll(action => action.Noun == StepAction.Services)
            ? actions.Select(action => new ServiceAction(step.StepNumber, action.Verb, action.Subject))
            : [];
    }

    private static string? Format(List<StepAction> actions, ApprovalRequest request)
    {
        // One short command is its own best title.
        if (actions is [] || (actions is [{ Noun: StepAction.Commands }] && IsShortCommand(request.Title)))
            return null;

        // Too many different actions are no easier to read than their commands, and leaving one out would hide it.
        string[] forms = [FormatPhrases(actions, maxNamedCommands: int.MaxValue), FormatPhrases(actions, MaxNamedSubjects)];
        if (Array.Find(forms, form => form.Length <= MaxLength) is { } text)
            return AddPlaces(text, request);
        return actions.Count == 1 ? null : AddPlaces("make several changes", request);
    }

    private static bool IsShortCommand(string title) => title.Length <= MaxCommandTitleLength && !title.Contains('↵');

    private static string FormatPhrases(List<StepAction> actions, int maxNamedCommands)
    {
        var phrases = actions.GroupBy(action => (action.Verb, action.Noun), action => action.Subject).Select(group =>
        {
            var (verb, noun) = group.Key;
            // Different commands can have the same shortened form.
            var subjects = noun == StepAction.Commands ? group.ToList() : [.. group.Distinct(StringComparer.Ordinal)];
            var maxNamed = noun == StepAction.Commands ? maxNamedCommands : MaxNamedSubjects;
            return $"{verb} {(subjects.Count > maxNamed ? $"{subjects.Count} {noun}" : Join(subjects))}";
        });
        return Join([.. phrases]);
    }

    private static string Join(List<string> parts)
    {
        var separator = parts.Exists(part => part.Contains(" and ", StringComparison.Ordinal)) ? ", and " : " and ";
        return parts.Count == 1 ? parts[0] : string.Join(", ", parts[..^1]) + separator + parts[^1];
    }

    private static string AddPlaces(string text, ApprovalRequest request)
    {
        var places = ApprovalSentenceFormatter.ListPlaces(request.Steps);
        return char.ToUpperInvariant(text[0]) + text[1..] + (places.Count > 0 ? " on " + string.Join(" and ", places) : "");
    }
}
