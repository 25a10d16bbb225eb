using Cavra.Actors.Client.Models;

namespace Cavra.Actors.Cli.Wrap.Clouds;

/// <summary>The caller's variables do not reach a worker, so those that choose a place or a format become part of the command.</summary>
internal static class CloudSettings
{
    private static readonly string[] GcloudPlaces = ["CLOUDSDK_COMPUTE_REGION", "CLOUDSDK_COMPUTE_ZONE"];

    /// <summary>Returns the words of the command that runs on the worker.</summary>
    internal static List<string> CreateCommand(CliContext console, InventoryCloud cloud, string program, CloudArguments arguments)
    {
        if (program == "aws")
            return [program, .. ToOption("--region", "AWS_REGION", "AWS_DEFAULT_REGION"), .. ToOption("--output", "AWS_DEFAULT_OUTPUT"), .. arguments.Words];
        if (program != "gcloud")
            return [program, .. arguments.Words];

        // Only some commands have options for these.
        var places = GcloudPlaces.Where(name => FindOtherValue(name) is not null).Select(name => $"{name}={FindOtherValue(name)}").ToList();
        List<string> command = [program, .. ToOption("--project", "CLOUDSDK_CORE_PROJECT"), .. arguments.Words];
        return places.Count == 0 ? command : ["env", .. places, .. command];

        string[] ToOption(string option, params string[] names) =>
            arguments.Find(option) is null && FindOtherValue(names) is { } value ? [option, value] : [];

        string? FindOtherValue(params string[] names)
        {
            var value = names.Select(console.GetVariable).FirstOrDefault(found => found is not null);
            var own = names.Select(name => cloud.Variables.GetValueOrDefault(name)).FirstOrDefault(found => found is not null);
            return value == own ? null : value;
        }
    }
}
