using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Binds validated YAML nodes to a <see cref="PolicyData"/>.</summary>
internal static class PolicyDataBinder
{
    public static PolicyData Bind(RawMap root, RunbookProblemCollector problems, string text, string revision, string source)
    {
        var reader = new RawMapReader(root);
        var allowListLine = root.Fields.FirstOrDefault(f => f.Name == "allow")?.Mark.Line ?? 1;
        var unsatisfiable = new RunbookProblemCollector();
        var toolEntries = reader.GetList("tools").OfType<RawMap>().Select((map, i) => BindToolEntry(map, $"tools[{i}]", problems)).ToList();
        return new PolicyData(revision)
        {
            Source = source,
            Text = text,
            AllowListLine = allowListLine,
            TrustedFolders = reader.GetStringList("trusted_folders"),
            ShellBuiltins = reader.GetStringList("shell_builtins").ToFrozenSet(StringComparer.Ordinal),
            DeniedHosts = reader.GetStringList("denied_hosts").ToFrozenSet(StringComparer.OrdinalIgnoreCase),
            AllowList = [.. reader.GetList("allow").OfType<RawMap>().Select(BindAllowListEntry), .. toolEntries],
            Tools = [.. toolEntries.Select(entry => entry.Tool!)],
            Rules = BindCommandRules(reader, problems),
            Requirements = RequirementReader.Read(reader, problems, unsatisfiable),
            Emergencies = EmergencyRuleReader.Read(reader, problems, unsatisfiable),
            AccessRules = AccessRuleReader.Read(reader, problems),
            Warnings = unsatisfiable.ToSortedList(),
            CriticalRunbooks = reader.GetStringList("critical_runbooks"),
            ReadAutoApprovalProfiles = BindProfiles(reader, "reading_asks_nobody"),
            BlastThresholds = root["blast_radius"] is RawMap bounds ? BindBlastThresholds(bounds, problems) : null,
        };
    }

    private static BlastRadiusThresholds BindBlastThresholds(RawMap map, RunbookProblemCollector problems)
    {
        var reader = new RawMapReader(map);
        var thresholds = new BlastRadiusThresholds(reader.GetInt32("medium")!.Value, reader.GetInt32("high")!.Value, BindProfiles(reader))
        {
            Commands =
            [
                .. reader.GetList("commands").OfType<RawMap>().Select(m => new RawMapReader(m))
                    .Select(c => (BindBlastRadiusRule(c), c.GetEnum<BlastRadius>("radius")!.Value)),
            ],
        };
        if (thresholds.High < thresholds.Medium)
            problems.Add(map.Mark, "blast_radius", "The 'high' threshold must be greater than or equal to the 'medium' threshold.");
        return thresholds;
    }

    private static CommandRule BindBlastRadiusRule(RawMapReader reader) => new()
    {
        Id = "blast-radius",
        Effect = RuleEffect.Approval,
        Reason = "",
        Programs = reader.GetStringList("programs"),
        Arguments = reader.GetStringList("arguments"),
        Options = reader.GetStringList("options"),
    };

    private static AllowListEntry BindAllowListEntry(RawMap map)
    {
        var reader = new RawMapReader(map);
        var programs = reader.GetStringList("programs");
        var isForAllReads = reader.GetBoolean("reads") && programs.Contains("*");
        return new AllowListEntry(
            isForAllReads ? programs.AddRange(ReadOnlyProgramTable.Current.Programs) : programs,
            reader.GetStringList("subcommands"), reader.GetBoolean("step_shell"), BindProfiles(reader))
        {
            IsForAllReads = isForAllReads,
            Services = reader.GetStringList("services"),
            Targets = reader.GetStringList("targets"),
            Accounts = reader.GetStringList("accounts"),
            Arguments =
            [
                .. reader.GetList("arguments").OfType<RawList>().Select(list => list.Items.OfType<RawScalar>().Select(w => w.Text).ToImmutableArray()),
            ],
            IsReadOnly = reader.GetBoolean("reads"),
            WritableFiles = reader.GetStringList("writes"),
            Line = map.Mark.Line,
        };
    }

    /// <summary>Binds a declared tool as an allow list entry that is limited to the tool's read-only invocations.</summary>
    private static AllowListEntry BindToolEntry(RawMap map, string path, RunbookProblemCollector problems)
    {
        var reader = new RawMapReader(map);
        var patterns = reader.GetStringList("reads").Select(text => text.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        var tool = new DeclaredTool(reader.GetString("program")!, [.. patterns], reader.GetStringList("options"))
        {
            HasProfiles = !BindProfiles(reader).IsEmpty,
        };
        if (!DeclaredTool.CanDeclare(tool.Program))
            problems.Add(map.Mark, path + ".program",
                $"{tool.Program} runs other commands or changes the shell's state. Declare the program that it runs instead.");
        foreach (var pattern in tool.Patterns)
        {
            var text = string.Join(' ', pattern);
            if (pattern.SkipLast(1).Contains(DeclaredTool.AnyOperands))
                problems.Add(map.Mark, path + ".reads", $"The wildcard '...' must be the last word in '{text}'. Use * to match a single operand.");
            if (pattern.FirstOrDefault(word => tool.Options.Contains(word) || tool.Options.Contains(word + "=")) is { } option)
                problems.Add(map.Mark, path + ".reads", $"'{text}' contains {option}, which is also listed in `options`. Remove it from either `reads` or `options`.");
        }

        return new AllowListEntry([tool.Program], [], StepShell: false, BindProfiles(reader))
        {
            IsReadOnly = true,
            Tool = tool,
            Line = map.Mark.Line,
        };
    }

    private static ImmutableArray<CommandRule> BindCommandRules(RawMapReader reader, RunbookProblemCollector problems)
    {
        var rules = ImmutableArray.CreateBuilder<CommandRule>();
        var ids = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (map, i) in reader.GetList("rules").OfType<RawMap>().Select((m, i) => (m, i)))
        {
            var rule = BindCommandRule(new RawMapReader(map)) with { Line = map.Mark.Line };
            rules.Add(rule);
            if (!ids.Add(rule.Id))
                problems.Add(map.Mark, $"rules[{i}].id", $"Duplicate rule ID {rule.Id}.");
            if (rule.Programs.IsEmpty && rule.Sql.IsEmpty && rule.OpaqueTypes.IsEmpty && rule.Accounts.IsEmpty && rule.Targets.IsEmpty)
                problems.Add(
                    map.Mark,
                    $"rules[{i}]",
                    "A rule requires at least one of these fields: programs, sql, opaque, accounts or targets."
                );
        }

        return rules.ToImmutable();
    }

    private static CommandRule BindCommandRule(RawMapReader reader) => new()
    {
        Id = reader.GetString("id")!,
        Effect = reader.GetString("effect") switch { "deny" => RuleEffect.Deny, "two_keys" => RuleEffect.TwoKeys, _ => RuleEffect.Approval },
        Reason = reader.GetString("reason")!,
        Profiles = BindProfiles(reader),
        Programs = reader.GetStringList("programs"),
        Arguments = reader.GetStringList("arguments"),
        ArgumentPrefixes = reader.GetStringList("argument_prefixes"),
        Options = reader.GetStringList("options"),
        ExceptsReads = reader.GetBoolean("except_reads"),
        Sql = reader.GetStringList("sql"),
        OpaqueTypes = reader.GetStringList("opaque"),
        Services = reader.GetStringList("services"),
        Accounts = reader.GetStringList("accounts"),
        Targets = reader.GetStringList("targets"),
    };

    private static ImmutableArray<EnvironmentProfile> BindProfiles(RawMapReader reader, string fieldName = "profiles") =>
        [.. reader.GetStringList(fieldName).Select(n => EnvironmentProfileCatalog.FindByName(n)!.Profile)];
}
