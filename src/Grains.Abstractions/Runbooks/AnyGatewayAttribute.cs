using Orleans.CodeGeneration;

namespace Cavra.Actors.Runbooks;

/// <summary>
/// Makes a cluster client send the method's calls to all silos in turn. By default, a client sends all calls for one grain through the same
/// silo, so a stateless worker would run only there.
/// </summary>
[InvokableCustomInitializer("AddInvokeMethodOptions", InvokeMethodOptions.Unordered)]
[AttributeUsage(AttributeTargets.Method)]
public sealed class AnyGatewayAttribute : Attribute;
