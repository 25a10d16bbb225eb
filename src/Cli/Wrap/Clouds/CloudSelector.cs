using Cavra.Actors.Cli.Wrap.Calls;
using Cavra.Actors.Client.Models;
using EndpointPattern = Cavra.Actors.Targets.EndpointPattern;

namespace Cavra.Actors.Cli.Wrap.Clouds;

/// <summary>Finds the one cloud that a call means, and removes the options that have selected it.</summary>
internal sealed class CloudSelector(CallContext context, string program, CloudArguments arguments)
{
    private const string ProfileLabel = "profile";
    private const string EndpointVariable = "AWS_ENDPOINT_URL";
    private const string ProjectVariable = "CLOUDSDK_CORE_PROJECT";

    private static readonly string[] EndpointOptions = ["--endpoint-url", "--endpoint"];

    private static readonly Dictionary<string, Selectors> Known = new(StringComparer.Ordinal)
    {
        ["aws"] = new(["--profile"], ["AWS_PROFILE", "AWS_DEFAULT_PROFILE"], ["AWS_ACCESS_KEY_ID"]),
        ["gcloud"] = new(["--configuration"], ["CLOUDSDK_ACTIVE_CONFIG_NAME"], ["CLOUDSDK_AUTH_CREDENTIAL_FILE_OVERRIDE", "CLOUDSDK_CORE_ACCOUNT"]),
        ["terraform"] = new([], ["AWS_PROFILE"], ["AWS_ACCESS_KEY_ID"]),
        ["tofu"] = new([], ["AWS_PROFILE"], ["AWS_ACCESS_KEY_ID"]),
        ["hcloud"] = new(["--context"], ["HCLOUD_CONTEXT"], ["HCLOUD_TOKEN"]),
        ["doctl"] = new(["--context"], ["DIGITALOCEAN_CONTEXT"], ["DIGITALOCEAN_ACCESS_TOKEN"]),
    };

    private readonly Selectors _selectors = Known.GetValueOrDefault(program) ?? new([], [], []);
    private List<InventoryCloud> _matches = [];
    private bool _hasDefault;

    /// <summary>Lists the variables that can select a cloud or a login.</summary>
    internal static IEnumerable<string> ListVariables(IEnumerable<InventoryCloud> clouds) => Known.Values
        .SelectMany(known => known.ProfileVariables.Concat(known.LoginVariables)).Append(EndpointVariable)
        .Union(clouds.Select(cloud => cloud.TokenVariable).Where(name => name.Length > 0), StringComparer.Ordinal);

    /// <exception cref="CliFailureException">The call does not mean exactly one cloud.</exception>
    internal InventoryCloud Select(IEnumerable<InventoryCloud> inventory)
    {
        var candidates = inventory.Where(cloud => cloud.Programs.Contains(program)).ToList();
        _matches = [.. candidates];
        _hasDefault = candidates.Exists(IsDefault);
        var profile = ApplyProfile();
        var endpoint = program is "aws" or "terraform" or "tofu" ? ApplyEndpoint() : null;
        if (program == "gcloud" && (arguments.Find("--project") ?? context.Console.GetVariable(ProjectVariable)) is { } project)
            Prefer(cloud => cloud.Variables.GetValueOrDefault(ProjectVariable) == project);
        Prefer(IsDefault);

        var subject = string.Join(" with ", new[] { profile, endpoint }.OfType<string>().DefaultIfEmpty("this call"));
        if (_matches is not [var selected])
            throw CreateRefusal($"{subject} does not mean exactly one of Cavra's clouds", candidates);
        if ((profile ?? endpoint) is null && !_hasDefault && FindOwnLogin(selected) is { } variable)
            throw CreateRefusal($"Cavra cannot tell which cloud {variable} belongs to", candidates);
        return selected;
    }

    private static bool HasProfile(InventoryCloud cloud, string name) => cloud.Name == name || cloud.Labels.GetValueOrDefault(ProfileLabel) == name;

    private static bool HasOwnEndpoint(InventoryCloud cloud, Uri url) =>
        Uri.TryCreate(cloud.Variables.GetValueOrDefault(EndpointVariable), UriKind.Absolute, out var own) && own == url;

    private static bool CanReach(InventoryCloud cloud, Uri url) => cloud.Endpoints.Any(endpoint => EndpointPattern.IsPattern(endpoint)
        ? EndpointPattern.Covers(endpoint, url.Host, url.Port)
        : endpoint == FormattableString.Invariant($"{url.Host}:{url.Port}"));

    private bool IsDefault(InventoryCloud cloud) => context.Settings.Clouds.Contains(cloud.Name);

    private void Prefer(Predicate<InventoryCloud> isPreferred)
    {
        if (_matches.Exists(isPreferred))
            _matches = _matches.FindAll(isPreferred);
    }

    /// <summary>Returns the selection in words, or null if the call names no profile.</summary>
    private string? ApplyProfile()
    {
        var name = arguments.Find(_selectors.ProfileOptions)
            ?? _selectors.ProfileVariables.Select(ReadVariable).FirstOrDefault(value => value is not null);
        arguments.Remove(_selectors.ProfileOptions);
        if (name is null or "default")
        {
            if (!_hasDefault)
                Prefer(cloud => HasProfile(cloud, "default"));
            return null;
        }

        _matches.RemoveAll(cloud => !HasProfile(cloud, name));
        return $"the profile '{name}'";
    }

    private string? ApplyEndpoint()
    {
        // A service's own variable takes precedence, as in AWS_ENDPOINT_URL_S3.
        var services = arguments.Words.Where(word => word.All(c => char.IsAsciiLetterOrDigit(c) || c == '-'))
            .Select(word => word == "s3api" ? "S3" : word.ToUpperInvariant().Replace('-', '_'));
        var variables = services.Select(service => $"{EndpointVariable}_{service}").Append(EndpointVariable);
        var option = arguments.Find(EndpointOptions);
        if ((option ?? variables.Select(ReadVariable).FirstOrDefault(value => value is not null)) is not { } address)
            return null;
        if (!Uri.TryCreate(address, UriKind.Absolute, out var url))
            throw new CliFailureException("the endpoint is not a URL, so nothing was sent.");

        _matches.RemoveAll(cloud => !CanReach(cloud, url));
        if (_matches.TrueForAll(cloud => HasOwnEndpoint(cloud, url)))
            arguments.Remove(EndpointOptions);
        else if (option is null)
            arguments.Words.InsertRange(0, [EndpointOptions[0], address]);
        return $"the endpoint {url.Authority}";
    }

    /// <summary>The wrapper's own choice of a cloud takes precedence over the variables that it has inherited.</summary>
    private string? ReadVariable(string name) => _hasDefault && !IsSetByScript(name) ? null : context.Console.GetVariable(name);

    private bool IsSetByScript(string name) => context.Console.GetVariable(name) is { } value
        && context.Settings.InheritedVariables.GetValueOrDefault(name) != WrappedCall.ComputeFingerprint(context.Settings.Id, [value]);

    /// <summary>A script that sets a key means that key's account, which need not be the only cloud.</summary>
    private string? FindOwnLogin(InventoryCloud cloud) =>
        _selectors.LoginVariables.Append(cloud.TokenVariable).FirstOrDefault(name => name.Length > 0 && IsSetByScript(name));

    private CliFailureException CreateRefusal(string problem, List<InventoryCloud> candidates)
    {
        var option = _selectors.ProfileOptions is [var first, ..] ? $"Add {first} NAME, or start" : "Start";
        var names = string.Join(", ", candidates.Select(cloud => cloud.Name).DefaultIfEmpty("none"));
        return new($"{problem}, so nothing was sent. {option} the wrapper with --cloud NAME. Clouds with {program}: {names}");
    }

    private sealed record Selectors(string[] ProfileOptions, string[] ProfileVariables, string[] LoginVariables);
}
