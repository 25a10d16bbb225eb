using System.Collections.Frozen;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Binds validated YAML nodes to a <see cref="PolicyData"/>.</summary>
internal static class PolicyDataBinder
{
    public static PolicyData Bind(RawMap root, ProblemList problems, string text, string revision, string source)
    {
        var read = new RawReader(root);
        var allow = root.Fields.FirstOrDefault(f => f.Name == "allow")?.Mark.Line ?? 1;
        var impossible = new ProblemList();
        return new PolicyData(revision)
        {
            Source = source,
            Text = text,
            AllowLine = allow,
            TrustedFolders = read.Texts("trusted_folders"),
            ShellBuiltins = read.Texts("shell_builtins").ToFrozenSet(StringComparer.Ordinal),
            DeniedHosts = read.Texts("denied_hosts").ToFrozenSet(StringComparer.OrdinalIgnoreCase),
            Allow = [.. read.List("allow").OfType<RawMap>().Select(Allow)],
            Rules = Rules(read, problems),
            Requirements = RequirementReader.Read(read, problems, impossible),
            Emergencies = EmergencyReader.Read(read, problems, impossible),
            Warnings = impossible.ToList(),
            ReadingUnasked = Profiles(read, "reading_asks_nobody"),
            Blast = root["blast_radius"] is RawMap bounds ? Blast(bounds, problems) : null,
        };
    }

    private static BlastBounds Blast(RawMap map, ProblemList problems)
    {
        var read = new RawReader(map);
        var bounds = new BlastBounds(read.Int("medium")!.Value, read.Int("high")!.Value, Profiles(read))
        {
            Commands =
            [
                .. read.List("commands").OfType<RawMap>().Select(m => new RawReader(m))
                    .Select(c => (Reaching(c), c.Choice<BlastRadius>("radius")!.Value)),
            ],
        };
        if (bounds.High < bounds.Medium)
            problems.Add(map.Mark, "blast_radius", "The 'high' threshold must be greater than or equal to the 'medium' threshold.");
        return bounds;
    }

    private static CommandRule Reaching(RawReader read) => new()
    {
        Id = "blast-radius",
        Effect = RuleEffect.Approval,
        Reason = "",
        Programs = read.Texts("programs"),
        Arguments = read.Texts("arguments"),
        Options = read.Texts("options"),
    };

    private static AllowEntry Allow(RawMap map)
    {
        var read = new RawReader(map);
        return new AllowEntry(read.Texts("programs"), read.Texts("subcommands"), read.Bool("step_shell"), Profiles(read))
        {
            Services = read.Texts("services"),
            Targets = read.Texts("targets"),
            Accounts = read.Texts("accounts"),
            Reads = read.Bool("reads"),
            Writes = read.Texts("writes"),
            Line = map.Mark.Line,
        };
    }

    private static ImmutableArray<CommandRule> Rules(RawReader read, ProblemList problems)
    {
        var rules = ImmutableArray.CreateBuilder<CommandRule>();
        var ids = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (map, i) in read.List("rules").OfType<RawMap>().Select((m, i) => (m, i)))
        {
            var rule = Rule(new RawReader(map)) with { Line = map.Mark.Line };
            rules.Add(rule);
            if (!ids.Add(rule.Id))
                problems.Add(map.Mark, $"rules[{i}].id", $"Duplicate rule ID {rule.Id}.");
            if (rule.Programs.IsEmpty && rule.Sql.IsEmpty && rule.Opaque.IsEmpty && rule.Accounts.IsEmpty && rule.Targets.IsEmpty)
                problems.Add(
                    map.Mark,
                    $"rules[{i}]",
                    "A rule requires at least one of these fields: programs, sql, opaque, accounts or targets."
                );
        }

        return rules.ToImmutable();
    }

    private static CommandRule Rule(RawReader read) => new()
    {
        Id = read.Text("id")!,
        Effect = read.Text("effect") switch { "deny" => RuleEffect.Deny, "two_keys" => RuleEffect.TwoKeys, _ => RuleEffect.Approval },
        Reason = read.Text("reason")!,
        Profiles = Profiles(read),
        Programs = read.Texts("programs"),
        Arguments = read.Texts("arguments"),
        ArgumentPrefixes = read.Texts("argument_prefixes"),
        Options = read.Texts("options"),
        Sql = read.Texts("sql"),
        Opaque = read.Texts("opaque"),
        Services = read.Texts("services"),
        Accounts = read.Texts("accounts"),
        Targets = read.Texts("targets"),
    };

    private static ImmutableArray<EnvironmentProfile> Profiles(RawReader read, string name = "profiles") =>
        [.. read.Texts(name).Select(n => EnvironmentProfiles.Find(n)!.Profile)];
}
