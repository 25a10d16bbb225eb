using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.WorkerAgent.Hosts.Probes;

namespace Cavra.Actors.WorkerAgent.Hosts.Compose;

/// <summary>
/// Makes the lists for the calls that use one Compose project (ADR 49). It asks the host about the project, and then about the images and
/// containers that turn out to matter.
/// </summary>
/// <param name="calls">The calls and their positions in the command. The host answers under the first one.</param>
/// <param name="isRepeated">Whether the step is already approved, so that nobody reads the notes.</param>
internal sealed class ComposePreviewer(List<(int Index, ProbeCall Item)> calls, ComposeQueue queue, bool isRepeated)
{
    private const int MaxServices = 500;
    private const int MaxDiffs = 15;
    private const string EarlierCommand = "an earlier command may change the project. Submit that first for an exact list";
    private const string UnknownDigests =
        "Cavra does not understand how this version of Compose reports digests, so the command runs as typed and its images are not verified";
    private const string PrivateName = "a queued edit builds an image's name from values that may be private";

    private readonly List<string> _facts = [];
    private string? _obstacle;
    private bool _isHidden;

    /// <summary>Whether only private content has kept the list back, which the requester must not be able to tell.</summary>
    internal bool HasPrivateGap => _isHidden && queue.Edits!.IsPrivate && calls.TrueForAll(call => FindUnknownCause(call.Item) is null);

    private int Position => calls[0].Index;

    internal static List<ComposePreviewer> Create(ProbedCommand command, ComposeQueue queue, bool isRepeated) =>
    [
        .. command.Calls.Index()
            .Where(call => call.Item.Compose is not null)
            .GroupBy(call => (call.Item.Directory, call.Item.Compose!.Project))
            .Select(same => new ComposePreviewer([.. same], queue, isRepeated)),
    ];

    internal IEnumerable<string> ListFirstRequests()
    {
        var services = queue.ListEarlierCalls(calls[0].Item).Concat(calls.Select(call => call.Item.Compose!)).SelectMany(call => call.Services);
        var requests = (queue.Edits?.FormatRequests() ?? []).ToList();
        // After an edit, the names must be checked before a registry gets them.
        if (requests.Count == 0 && calls.Exists(call => call.Item.Compose!.PullsEverything))
            requests.Add("pulls");
        return requests.Append($"project {string.Join(' ', services)}").Select(Address);
    }

    internal void AddAnswer(List<ProbeOutput> outputs)
    {
        var output = outputs[Position];
        _facts.AddRange(output.GetMessages("fact"));
        _obstacle ??= output.GetMessages("unavailable").FirstOrDefault();
        var project = new ComposeProject(_facts);
        if (!output.IsComplete)
            _obstacle ??= "the directory is missing, or the host cannot run Compose in a shell as this user";
        if (project.Services.Any(service => !project.Has("hash", service)))
            _obstacle ??= "Cavra does not understand how this version of Compose describes the project, so the command runs as typed";
        if (project.Services.Count() > MaxServices)
            _obstacle ??= $"the project has more than {MaxServices} services";
        _isHidden = !isRepeated && queue.Edits?.MayRevealValues(project, queue.TypedText) == true;
    }

    internal IEnumerable<string> ListDigestRequests() =>
        Simulate(new(_facts)).Unresolved is { Count: > 0 } images ? [Address($"resolve {string.Join(' ', images)}")] : [];

    /// <summary>Only the digests tell which containers are replaced, so this comes last.</summary>
    internal IEnumerable<string> ListDiffRequests() => Simulate(new(_facts)).Effects
        .SelectMany(effect => effect.Discarded).OrderBy(container => container.MayBeKept).Select(container => container.Id).OfType<string>()
        .Take(isRepeated ? 0 : MaxDiffs).Select(id => Address($"diff {id}"));

    /// <summary>Replaces the host's answers with the lists.</summary>
    internal void Complete(List<ProbeOutput> outputs)
    {
        var project = new ComposeProject(_facts);
        foreach (var (call, effect) in calls.Zip(Simulate(project).Effects))
        {
            AddLosses(effect, project);
            outputs[call.Index] = ToOutput(call.Item, effect);
        }
    }

    private static void AddLosses(ComposeEffect effect, ComposeProject project)
    {
        foreach (var container in effect.Discarded)
        {
            if (project.Find("written", container.Id ?? "") is { } files)
                effect.Notes.Add($"{container.Service} {(container.MayBeKept ? "may lose" : "loses")} its files outside volumes: {files}");
        }

        if (effect.Discarded.Count > MaxDiffs)
            effect.Notes.Add($"Only {MaxDiffs} containers were checked for files outside volumes.");
    }

    private string Address(string request) => FormattableString.Invariant($"{Position} {request}");

    private (List<ComposeEffect> Effects, HashSet<string> Unresolved) Simulate(ComposeProject project)
    {
        if (_obstacle is not null || _isHidden)
            return (calls.ConvertAll(_ => new ComposeEffect { Obstacle = _obstacle ?? PrivateName }), []);
        var simulator = new ComposeSimulator(project);
        foreach (var earlier in queue.ListEarlierCalls(calls[0].Item))
            simulator.Apply(earlier);
        return (calls.ConvertAll(call => simulator.Apply(call.Item.Compose!)), simulator.Images.Unresolved);
    }

    /// <summary>Returns how the approved commands may change the project before the call, or null.</summary>
    private string? FindUnknownCause(ProbeCall call)
    {
        if (call.FollowsChanges && !queue.AreOwnChangesKnown)
            return "an earlier part of the command may change the project. Run that first for an exact list";
        if (queue.IsApprovedTogether && (queue.HasUnknownSteps || queue.HasUnsimulatedServices(call)))
            return EarlierCommand;
        return null;
    }

    private ProbeOutput ToOutput(ProbeCall call, ComposeEffect effect)
    {
        var cause = FindUnknownCause(call);
        if (_isHidden)
            cause ??= PrivateName;
        if (effect.FollowsUnknownCall && queue.IsApprovedTogether)
            cause ??= EarlierCommand;
        var output = new ProbeOutput { IsComplete = true, IsNotKnownYet = cause is not null };
        var problem = effect.Obstacle ?? effect.Failure;
        if (cause is not null)
        {
            output.Messages.Add(("estimate", cause));

            // The containers that stop exist already, whereas the rest would describe the old files.
            if (problem is not null || call.Compose!.Verb is not ("down" or "stop"))
                return output;
        }
        else if (problem is not null)
        {
            output.Messages.Add(Report(problem, isFailure: effect.Obstacle is null));
            return output;
        }
        else if (effect.HasUnknownDigests)
        {
            output.Messages.Add(("estimate", UnknownDigests));
        }
        else if (queue.HasUnknownSteps)
        {
            output.Messages.Add(("note", "An earlier command may change the project. Cavra then asks again."));
        }

        output.Entries.AddRange(effect.Entries.OrderBy(entry => (entry.Detail != ComposeEffect.Delete, entry.Detail == ComposeEffect.Unchanged)));
        output.Messages.AddRange(effect.Notes.Select(note => ("note", note)));
        return output;
    }

    /// <summary>A <c>state</c> is compared before the step, so the run asks again once there is a list.</summary>
    private (string Tag, string Text) Report(string problem, bool isFailure)
    {
        // Everyone sees a refusal, so it must not depend on a private edit before that is approved.
        var isPrivate = queue.Edits is { IsPrivate: true } && !isRepeated;
        if (isFailure && (queue.HasUnknownSteps || isPrivate))
            return ("state", $"There is no list yet, so Cavra checks again before this command and then asks: {problem}");
        return (isFailure ? "refuse" : "unavailable", problem);
    }
}
