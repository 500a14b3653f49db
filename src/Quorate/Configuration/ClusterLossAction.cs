namespace Quorate;

/// <summary>Specifies what empty instances do when they have evidence of a cluster, but none of its members answers.</summary>
public enum ClusterLossAction
{
    /// <summary>The instances wait until a member returns, or an operator runs <c>quorate recover</c>.</summary>
    Wait,

    /// <summary>The instances form a new, empty cluster. Use it only for caches: a network fault can then give a lock two owners.</summary>
    Empty,
}
