using System.Collections.Frozen;
using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Terminals;

namespace Cavra.Actors.Runbooks.Pages;

/// <summary>Follows the prose that tells the reader where to run commands, such as "SSH to the node" or "on the database server".</summary>
/// <param name="hasDefaultHosts">Whether the front matter sets <c>hosts</c>.</param>
internal sealed class MarkdownTargetTracker(bool hasDefaultHosts)
{
    private const RegexOptions Options = RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture;
    private const int MaxTextLength = 4000;
    private const string Machine = "(server|host|node|machine|vm|instance|box|bastion|jumpbox|jumphost|primary|replica|standby|master|leader|ncn)s?";

    // These programs do the same on every machine. Any other program is assumed to depend on where it runs.
    private static readonly FrozenSet<string> PortablePrograms = (
        "kubectl oc helm flux argocd velero virtctl istioctl aws az gcloud gsutil gh curl wget dig nslookup openssl jq yq base64 "
        + "awk cat column cut date echo egrep grep head printf sed seq sleep sort tail tee tr uniq wc xargs "
        + ": [ [[ break continue exit export false local read set test true unset").Split(' ').ToFrozenSet(StringComparer.Ordinal);

    private (string Phrase, MarkdownSection Section)? _login;
    private string? _firstPlace;

    /// <summary>Returns the program or file that makes a script depend on the machine that it runs on, or null.</summary>
    public static string? FindMachineDependency(string script)
    {
        script = MarkdownPlaceholderParser.Replace(script, _ => "value");
        var calls = ShellBlock.Analyze(new() { Argv = ["#!/bin/bash\n" + script], Shell = true });
        return calls.Calls.Except(calls.Definitions, StringComparer.Ordinal).Order(StringComparer.Ordinal)
                .FirstOrDefault(program => !PortablePrograms.Contains(program))
            ?? MarkdownRunbookHeuristics.GetCommandLines(script.Replace("|\n", "| ", StringComparison.Ordinal))
                .Select(line => LocalResourceRegex.Match(line.Split(" -- ")[0]))
                .FirstOrDefault(match => match.Success)?.Value;
    }

    /// <summary>Records an instruction to log in to a machine. It applies until its section ends.</summary>
    public void ReadProse(string text, MarkdownSection section)
    {
        if (LoginRegex.Match(ToPlainText(text)) is { Success: true } login)
            _login = (login.Value, section);
    }

    /// <summary>Returns why a block without a <c># hosts:</c> comment may be meant for another machine than the one it would run on.</summary>
    public string? FindAmbiguity(MarkdownBlock block, string introduction)
    {
        var place = new[] { introduction, block.Name, block.Section.Name }.Select(text => PlaceRegex.Match(ToPlainText(text)))
            .FirstOrDefault(match => match.Success);
        if (hasDefaultHosts)
        {
            var name = place?.Groups["name"].Value.ToLowerInvariant();
            _firstPlace ??= name;
            return name is null || name == _firstPlace ? null : $"the text names different machines (\"{_firstPlace}\" and \"{name}\"), but all blocks "
                + "would run on the same hosts; add `# hosts:` at the top of this block";
        }

        var phrase = _login is var (login, section) && block.Section.IsWithin(section) ? login : place?.Value;
        return phrase is null || FindMachineDependency(block.Command!) is null ? null
            : $"the text says \"{phrase}\", but this block would run in a sandbox on the worker; add `# hosts:` at the top of the block, or confirm "
                + "that it should run on the worker by changing its opening fence to '```sh run'";
    }

    private static string ToPlainText(string text) => MarkdownText.ToPlainText(MarkdownText.Truncate(text, MaxTextLength));

    private static BoundedRegex LoginRegex => field ??= new(
        @"\bssh(ed|ing)? (in ?to|on ?to|to)( \S+){1,2}\b|\b(log(ged)? ?(in|on)( ?to)?|connect to|(jump|hop|go) (on ?)?to) (\S+ ){0,3}?" + Machine + @"\b",
        Options);

    private static BoundedRegex PlaceRegex => field ??= new(
        @"\b(on|from) (the|a|an|each|every|all|any|one|that|this|your|both) (?<name>([\w-]+ ){0,3}?" + Machine + @")\b"
            + @"|\bon (?<name>(prod|production|staging) " + Machine + @")\b|^\((?<name>[\w-]{2,30})[#$]\)",
        Options);

    // The last alternative matches a text filter at the start of a pipeline, where it must be reading a file.
    private static BoundedRegex LocalResourceRegex => field ??= new(
        @"(?<![\w./-])(/(etc|var|opt|srv|proc|sys|home|root|mnt|data|usr|run(?!/cavra/))/|~/|\./)[\w./*-]*|\blocalhost\b|\b127\.0\.0\.1\b"
            + @"|(?<=(-f|--filename|--values|--from-file|cat)[ =])[\w/-]+\.(ya?ml|json|txt|conf)\b"
            + @"|^(cat|head|tail|e?grep|awk|sed|wc|sort)(?= [^|<>]*($|\|))", RegexOptions.ExplicitCapture);
}
