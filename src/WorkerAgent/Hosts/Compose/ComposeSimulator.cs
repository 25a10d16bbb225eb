using Cavra.Actors.Hosts.Commands;

namespace Cavra.Actors.WorkerAgent.Hosts.Compose;

/// <summary>Applies Compose commands to a project's state in memory. Compose's own dry run is wrong about pulls, and can make changes.</summary>
internal sealed class ComposeSimulator(ComposeProject project)
{
    private const int MaxReplicas = 1000;

    // Early versions recreate the dependents of a recreated service, and late ones restart those that ask for it. The others vary.
    private static readonly Version LastToRecreateDependents = new(2, 28);
    private static readonly Version FirstToSpareDependents = new(2, 40);

    private readonly List<ComposeContainer> _containers = [.. project.Containers.Where(container => !container.IsOneOff)];

    /// <summary>The services that the current call gives new containers, or the images that it pulls.</summary>
    private readonly HashSet<string> _renewed = new(StringComparer.Ordinal);

    private ComposeEffect _effect = new();

    internal ImageStore Images { get; } = new(project);

    internal ComposeEffect Apply(ComposeCall call)
    {
        _effect = new() { Failure = project.Error, FollowsUnknownCall = _effect.FollowsUnknownCall || _effect.Obstacle is not null };
        _renewed.Clear();
        if (call.Services.Except(project.Services, StringComparer.Ordinal).FirstOrDefault() is { } unknown)
            _effect.Failure ??= $"no such service: {unknown}";
        if (project.ListSubjects("provider").Concat(project.ListSubjects("models")).Any())
            _effect.Obstacle = "a plugin provides one of the services";
        if ((_effect.Failure ?? _effect.Obstacle) is not null)
            return _effect;
        foreach (var service in SelectServices(call))
            ApplyToService(call, service);
        if (call.Has("--remove-orphans"))
            RemoveOrphans();
        if (call.DeletesVolumes)
            DeleteVolumes();
        if (call.Has("--rmi"))
            _effect.Notes.Add("--rmi also deletes the images of these services.");
        if (call.Verb is "up" or "pull" && project.ListSubjects("extra_image").Any())
            _effect.Notes.Add("Compose may also pull the images of hooks and volumes, which Cavra neither lists nor verifies.");
        _effect.HasUnknownDigests = Images.Unresolved.Count > 0;
        return _effect;
    }

    private IEnumerable<string> SelectServices(ComposeCall call)
    {
        var named = call.Services.IsEmpty ? [.. project.ListSubjects("active")] : call.Services;
        // With only a project name, these verbs act on all of its containers.
        if (call is { Verb: not ("up" or "pull"), Services.IsEmpty: true, SelectsByName: true })
            return [.. _containers.Select(container => container.Service).Distinct(StringComparer.Ordinal)];
        return call.Verb switch
        {
            _ when call.Services.IsEmpty || call.Has("--no-deps") => project.AddDependencies(named).Where(named.Contains),
            "up" or "start" => project.AddDependencies(named),
            "pull" when call.Has("--include-deps") => project.AddDependencies(named),
            "restart" => project.AddDependents(named, "follows"),
            _ => named.Distinct(StringComparer.Ordinal),
        };
    }

    private void ApplyToService(ComposeCall call, string service)
    {
        var containers = FindContainers(service);
        switch (call.Verb)
        {
            case "up":
                Deploy(call, service);
                break;
            case "pull":
                Pull(call, service);
                break;
            case "down":
                Remove(service);
                break;
            case "stop" when containers.Exists(container => container.IsRunning):
            case "start" when containers.Exists(container => !container.IsRunning):
            case "restart" when containers.Count > 0:
                _effect.Add(call.Verb, $"{service}: {Describe(containers[0])}");
                Replace(service, containers.Select(container => container with { IsRunning = call.Verb != "stop" }));
                break;
        }
    }

    private void Pull(ComposeCall call, string service)
    {
        var image = project.GetImage(service);
        var earlier = Images.FindId(image);
        var isBuildable = project.Has("build", service);
        var policy = call.GetValues("--policy").LastOrDefault() ?? project.Find("pull_policy", service);
        if (!project.Has("named", service) || policy is "never" or "build" || (isBuildable && call.Has("--ignore-buildable")))
            return;
        if (policy is "missing" or "if_not_present" && earlier is not null && ImageStore.GetTag(image) != "latest")
            return;
        if (Images.Pull(image) is { } error)
        {
            if (!isBuildable && !call.Has("--ignore-pull-failures"))
                _effect.Failure ??= error;
            _effect.Notes.Add($"{service} is not pulled: {error}");
            return;
        }

        var id = Images.FindId(image)!;
        var isUnchanged = id == earlier && id != ImageStore.UnknownId;
        if (_renewed.Add(image))
            _effect.Add(isUnchanged ? ComposeEffect.Unchanged : "pull", Images.Describe(image, id), FormatKey(service, id));
    }

    /// <summary>Returns the ID of the image that <c>up</c> will use, or null.</summary>
    private string? ProvideImage(ComposeCall call, string service)
    {
        var image = project.GetImage(service);
        var isMissing = Images.FindId(image) is null;
        var policy = call.GetValues("--pull").LastOrDefault() ?? project.Find("pull_policy", service) ?? "missing";
        var isBuildable = project.Has("build", service) && !call.Has("--no-build");
        var pulls = policy switch { "never" or "build" => false, "missing" or "if_not_present" => isMissing, _ => true };
        if (isBuildable && (isMissing || policy == "build"))
            _effect.Obstacle ??= $"Compose builds the image of {service}";
        else if (pulls && project.Has("named", service) && Images.Pull(image) is { } error && !isBuildable)
            _effect.Failure ??= error;
        else if (Images.FindId(image) is null)
            _effect.Failure ??= $"No such image: {image}";
        return Images.FindId(image);
    }

    private void Deploy(ComposeCall call, string service)
    {
        if (ProvideImage(call, service) is not { } id)
            return;
        var scale = GetScale(call, service);
        if (scale == 0)
        {
            Remove(service, FormatKey(service, id));
            return;
        }

        var wanted = new ComposeContainer(service, project.GetImage(service), id, project.Find("hash", service) ?? "")
        {
            IsRunning = !call.Has("--no-start"),
            Volumes = project.ListNames("volume", service),
            Networks = project.ListNames("network", service),
        };
        var present = FindContainers(service);
        var outdated = present.FindAll(container => MustRecreate(call, container, wanted));
        var kept = present.Where(container => !outdated.Contains(container)).Take(scale).ToList();
        var action = SelectAction(wanted, present, outdated.Count > 0, scale);
        var text = $"{service}: {DescribeChange(outdated.FirstOrDefault(), outdated.Count == 0 ? kept.FirstOrDefault(wanted) : wanted)}";
        if (scale != Math.Max(1, present.Count))
            text += FormattableString.Invariant($", from {present.Count} to {scale} containers");
        var dependsOnDigest = id == ImageStore.UnknownId && outdated.Count > 0
            && !outdated.Exists(container => MustRecreate(call, container, wanted with { ImageId = container.ImageId }));
        var dependsOnVersion = action is ComposeEffect.Unchanged or "restart" && DependsOnVersion(call, service);
        _effect.Add(dependsOnDigest || dependsOnVersion ? ComposeEffect.NotKnownYet : action, text, FormatKey(service, id));
        _effect.Discarded.AddRange(present.Except(kept).Select(container => container with { MayBeKept = dependsOnDigest }));
        if (action is "create" or "recreate")
            _renewed.Add(service);
        var started = kept.Select(container => container with { IsRunning = container.IsRunning || wanted.IsRunning });
        Replace(service, started.Concat(Enumerable.Repeat(wanted, scale - kept.Count)));
    }

    private string SelectAction(ComposeContainer wanted, List<ComposeContainer> present, bool isOutdated, int scale)
    {
        if (present.Count == 0)
            return "create";
        if (isOutdated)
            return "recreate";
        if (present.Count != scale)
            return "scale";
        if (wanted.IsRunning && !present.TrueForAll(container => container.IsRunning))
            return "start";
        return HasRecreated("follows", wanted.Service) ? "restart" : ComposeEffect.Unchanged;
    }

    private bool HasRecreated(string relation, string service) => _effect.Discarded.Select(container => container.Service).Where(_renewed.Contains)
        .Intersect(project.List(relation, service), StringComparer.Ordinal).Any();

    /// <summary>In some versions, <c>--no-deps</c> also changes the hash of a service that has dependencies.</summary>
    private bool DependsOnVersion(ComposeCall call, string service) =>
        project.Version < FirstToSpareDependents && (HasRecreated("needs", service) || (call.Has("--no-deps") && project.Has("needs", service)));

    private bool MustRecreate(ComposeCall call, ComposeContainer container, ComposeContainer wanted)
    {
        if (call.Has("--no-recreate"))
            return false;
        var isNamed = call.Services.IsEmpty || call.Services.Contains(wanted.Service);
        return call.Has(isNamed ? "--force-recreate" : "--always-recreate-deps")
            || (container.Hash, container.ImageId) != (wanted.Hash, wanted.ImageId)
            || _renewed.Overlaps(project.List("shares", wanted.Service))
            || (project.Version is { } version && version <= LastToRecreateDependents && HasRecreated("needs", wanted.Service))
            || !wanted.Volumes.All(container.Volumes.Contains)
            || (container.IsRunning && !wanted.Networks.All(container.Networks.Contains));
    }

    private int GetScale(ComposeCall call, string service)
    {
        var typed = call.GetValues("--scale").Select(value => value.Split('=')).LastOrDefault(parts => parts[0] == service);
        if (!int.TryParse(typed?[^1], CultureInfo.InvariantCulture, out var scale))
            scale = project.GetScale(service);
        if (scale is < 0 or > MaxReplicas)
            _effect.Obstacle ??= $"{service} does not have between 0 and {MaxReplicas} replicas";
        return Math.Clamp(scale, 0, MaxReplicas);
    }

    private void Remove(string service, string key = "-")
    {
        if (FindContainers(service) is not [var first, ..] containers)
            return;
        _effect.Add("remove", $"{service}: {Describe(first)}", key);
        _effect.Discarded.AddRange(containers);
        Replace(service, []);
    }

    private void RemoveOrphans()
    {
        foreach (var service in _containers.Select(container => container.Service).Except(project.Services, StringComparer.Ordinal).ToList())
            Remove(service);
    }

    private void DeleteVolumes()
    {
        var named = project.ListSubjects("volumes.name")
            .Where(key => !project.Has("volumes.external", key))
            .Select(key => project.Find("volumes.name", key)!)
            .Intersect(project.List("stored", "-"), StringComparer.Ordinal);
        var anonymous = _effect.Discarded.SelectMany(container => container.AnonymousVolumes);
        foreach (var volume in named.Concat(anonymous).Except(_containers.SelectMany(container => container.Volumes), StringComparer.Ordinal))
            _effect.Add(ComposeEffect.Delete, $"volume {volume}, with all of its data");
    }

    private List<ComposeContainer> FindContainers(string service) => _containers.FindAll(container => container.Service == service);

    private void Replace(string service, IEnumerable<ComposeContainer> containers)
    {
        _containers.RemoveAll(container => container.Service == service);
        _containers.AddRange(containers);
    }

    private string Describe(ComposeContainer container) => Images.Describe(container.Image, container.ImageId);

    private string DescribeChange(ComposeContainer? old, ComposeContainer wanted)
    {
        if (old is null)
            return Describe(wanted);
        if (Describe(old) != Describe(wanted))
            return $"{Describe(old)} -> {Describe(wanted)}";
        return old.Hash == wanted.Hash ? Describe(wanted) : $"{Describe(wanted)}, with new settings";
    }

    private string FormatKey(string service, string id)
    {
        var image = project.GetImage(service);
        return $"{service} {image} {Images.GetVersion(image, id)} {project.Find("platform", service) ?? "-"}";
    }
}
