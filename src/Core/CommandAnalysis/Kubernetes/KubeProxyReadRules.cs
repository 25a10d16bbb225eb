using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using static Cavra.Actors.CommandAnalysis.Proof.ReadOnlyProgramRule;

namespace Cavra.Actors.CommandAnalysis.Kubernetes;

/// <summary>
/// The kubectl commands that are read-only only in a step with a cluster. They send write requests as a dry run, or read objects that a
/// manifest names, so they rely on the worker's proxy to force the dry run and to refuse Secrets.
/// </summary>
internal static class KubeProxyReadRules
{
    private const string CommonOptions = "=n --namespace= --request-timeout= ";
    private const string ManifestOptions = CommonOptions + "R =fkl --filename= --kustomize= --recursive? --selector= ";
    private const string ApplyOptions = ManifestOptions + "--server-side? --force-conflicts? --field-manager= --prune? --prune-allowlist= ";
    private const string DryRunOptions = "=o --output= --dry-run? ";
    private const string ChangeOptions = ManifestOptions + DryRunOptions + "--all? ";

    private static readonly ReadOnlyProgramRule Kubectl = ForGetopt(CommonOptions).WithSubcommands(
        ("get", ForGetopt(ManifestOptions + "=o --output= --no-headers? --show-labels? --show-kind? --ignore-not-found?", "")),
        ("describe", ForGetopt(ManifestOptions, "")),
        ("wait", ForGetopt(ManifestOptions + "--for= --timeout=", "")),
        ("diff", ForGetopt(ApplyOptions + "--show-managed-fields? --concurrency=", "")),
        ("apply", ForGetopt(ApplyOptions + DryRunOptions + "--all? --validate?", "", IsDryRun)),
        ("replace", ForGetopt(ManifestOptions + DryRunOptions + "--validate?", "", IsDryRun)),
        ("create", ForGetopt(
            ManifestOptions + DryRunOptions + "--validate? --from= --image= --from-literal= --from-file= --replicas=",
            ",job *,namespace *,configmap *,deployment *", IsDryRun)),
        ("delete", ForGetopt(
            ChangeOptions + "A --all-namespaces? --field-selector= --grace-period= --force? --now? --wait? --cascade? --timeout= --ignore-not-found?",
            code: IsDryRun)),
        ("patch", ForGetopt(ChangeOptions + "=p --patch= --type= --subresource=", code: IsDryRun)),
        ("scale", ForGetopt(ChangeOptions + "--replicas= --current-replicas= --timeout=", code: IsDryRun)),
        ("label annotate taint", ForGetopt(ChangeOptions + "--overwrite?", code: IsDryRun)),
        ("cordon uncordon", ForGetopt(CommonOptions + "=l --selector= --dry-run?", code: IsDryRun)),
        ("drain", ForGetopt(
            CommonOptions + "=l --selector= --pod-selector= --dry-run? --force? --ignore-daemonsets? --delete-emptydir-data? --grace-period= "
            + "--timeout=", code: IsDryRun)),
        ("set", ForGetopt(CommonOptions).WithSubcommands(
            ("image resources", ForGetopt(ChangeOptions + "=c --containers= --limits= --requests=", code: IsDryRun)),
            ("env", ForGetopt(ChangeOptions + "=ce --containers= --env= --overwrite?", code: IsDryRun)))),
        ("rollout", ForGetopt(CommonOptions).WithSubcommands(("undo", ForGetopt(ChangeOptions + "--to-revision=", code: IsDryRun)))),
        ("config", ForGetopt("").WithSubcommands(("get-contexts view", ForGetopt("=o --output= --minify? --no-headers?", "")))));

    public static bool IsReadOnlyCall(string program, IReadOnlyList<ShellWord> arguments) =>
        program is "kubectl" or "oc" && Kubectl.IsReadOnlyCall(arguments, hasInput: false, out _);

    // The response to a dry run contains the whole object, so a dry run on a Secret would read it.
    private static bool IsDryRun(ParsedCommandArguments parsed) =>
        parsed.GetOptionValues("--dry-run").ToList() is [{ Dynamic: false, Text: "server" or "client" }]
        && !parsed.HasEndMarker && !parsed.Operands.Exists(KubectlArguments.NamesSecrets);
}
